ALTER TABLE listings ALTER COLUMN id RESTART WITH 1000000000;   -- the id shows which backend created a listing
CREATE TABLE idempotency_keys (
  key text PRIMARY KEY,
  content_digest text NOT NULL,
  listing_id bigint NOT NULL
);
CREATE TABLE search_documents (
  listing_id bigint PRIMARY KEY,
  category_id bigint NOT NULL,
  price numeric(15, 2) NOT NULL,
  created_at timestamptz NOT NULL,
  document tsvector NOT NULL
);
CREATE INDEX ON search_documents USING gin (document);
CREATE INDEX ON search_documents (created_at DESC, listing_id);
CREATE TABLE indexing_queue (
  listing_id bigint PRIMARY KEY,
  operation text NOT NULL CHECK (operation IN ('index', 'delete')),
  queued_at timestamptz NOT NULL DEFAULT now()
);
CREATE FUNCTION queue_for_index() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO indexing_queue (listing_id, operation)
  VALUES (NEW.id, CASE WHEN NEW.status = 'active' AND NOT NEW.is_deleted THEN 'index' ELSE 'delete' END)
  ON CONFLICT (listing_id) DO UPDATE SET operation = excluded.operation, queued_at = excluded.queued_at;
  RETURN NULL;
END
$$;
CREATE TRIGGER queue_for_index AFTER INSERT OR UPDATE ON listings FOR EACH ROW EXECUTE FUNCTION queue_for_index();
