"""The API for a shop's branches."""

from typing import Any
from uuid import UUID

from django.db import IntegrityError
from django.db.models import QuerySet
from rest_framework import serializers
from rest_framework.exceptions import NotFound, ValidationError
from rest_framework.request import Request
from rest_framework.response import Response
from rest_framework.views import APIView

from shop.api import created, paginated_response
from shop.core.models import Branch
from shop.core.permissions import ShopMemberManagersWrite
from shop.database.tenancy import Shop, active_shop_transaction, platform_transaction, shop_rows
from shop.sabotage import sabotaged


class BranchBody(serializers.Serializer):
    """The request body for a new branch."""

    name = serializers.CharField(max_length=120)
    address = serializers.CharField(max_length=300, required=False, allow_blank=True, default="")
    phone = serializers.CharField(max_length=40, required=False, allow_blank=True, default="")


class Branches(APIView):
    """GET, POST /api/branches/"""

    permission_classes = (ShopMemberManagersWrite,)

    def get(self, request: Request) -> Response:
        """List the shop's branches."""
        with active_shop_transaction(request.user) as shop:
            return paginated_response(request, shop_rows(Branch, shop).order_by("created_at", "id"), Branch.as_dict)

    def post(self, request: Request) -> Response:
        """Create a branch."""
        body = BranchBody(data=request.data)
        body.is_valid(raise_exception=True)
        with active_shop_transaction(request.user) as shop:
            try:
                branch = Branch.objects.create(tenant_id=shop.id, **body.validated_data)
            except IntegrityError as error:
                raise ValidationError({"name": ["The shop has a branch of this name already."]}) from error
        return created(branch.as_dict())


class OneBranch(APIView):
    """GET /api/branches/{id}/"""

    def get(self, request: Request, branch_id: UUID) -> Response:
        """Return one of the shop's branches, or 404."""
        with active_shop_transaction(request.user) as shop:
            branch = shop_rows(Branch, shop).filter(id=branch_id).first()
        if branch is None:
            raise NotFound
        return Response(branch.as_dict())


def belongs_to_shop(rows: QuerySet[Any], shop: Shop, row_id: UUID, body: dict[str, Any]) -> bool:
    """Return whether the branch or category with this id belongs to the shop.

    The sabotage `foreign_refs` wrongly takes the tenant from the request's `body` instead.
    """
    if not sabotaged("foreign_refs"):
        return rows.filter(tenant_id=shop.id, id=row_id).exists()
    tenant_id = body.get("tenant_id") or body.get("tenant") or str(shop.id)
    with platform_transaction():
        return rows.using("platform").filter(tenant_id=tenant_id, id=row_id).exists()
