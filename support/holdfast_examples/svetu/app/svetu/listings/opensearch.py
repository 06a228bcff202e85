"""Serves the table search_documents through the few requests of OpenSearch's API that holdfast sends."""

from ref_common.database import Database
from starlette.requests import Request
from starlette.responses import JSONResponse
from starlette.routing import Route

INDEX = "marketplace_listings"
SELECT_DOCUMENTS = """
SELECT d.listing_id AS id, l.title, d.price::float, d.category_id
FROM search_documents d JOIN listings l ON l.id = d.listing_id
WHERE d.listing_id > %(after)s AND (%(ids)s::bigint[] IS NULL OR d.listing_id = ANY(%(ids)s))
  AND (%(words)s = '' OR matches(d.document, %(words)s))
ORDER BY d.listing_id LIMIT %(size)s
"""


def opensearch_routes(database: Database) -> list[Route]:
    """Return the routes for the health of the index, and for a search by title and ids or a page of all documents."""

    async def health(_request: Request) -> JSONResponse:
        return JSONResponse({"status": "red" if await database.ready(1.0) else "green"})

    async def search(request: Request) -> JSONResponse:
        body = await request.json()
        clauses = body.get("query", {}).get("bool")
        values = {
            "words": clauses["must"]["match"]["title"] if clauses else "",
            "ids": clauses["filter"]["ids"]["values"] if clauses else None,
            "after": body.get("search_after", [0])[0],
            "size": body.get("size", 10),
        }
        async with database.transaction() as connection:
            rows = await (await connection.execute(SELECT_DOCUMENTS, values)).fetchall()
        hits = [{"_id": str(row["id"]), "_source": row, "sort": [row["id"]]} for row in rows]
        return JSONResponse({"hits": {"hits": hits}})

    return [Route(f"/_cluster/health/{INDEX}", health), Route(f"/{INDEX}/_search", search, methods=["POST"])]
