"""API permissions. They depend only on the token's claims, and never on the database, other headers or the body."""

from typing import Any

from rest_framework.permissions import BasePermission
from rest_framework.request import Request

from shop.core.models import User


def _token_role(request: Request) -> str | None:
    """Return the role claim of the request's token, or None if there is no token."""
    return request.auth.get("role") if request.auth is not None else None


class PlatformAdministrator(BasePermission):
    """Allows only the platform administrator."""

    def has_permission(self, request: Request, _view: Any) -> bool:
        """Return whether the token is the platform administrator's."""
        return _token_role(request) == User.PLATFORM_ADMIN


class SignedIn(BasePermission):
    """Allows anyone with a valid token."""

    def has_permission(self, request: Request, _view: Any) -> bool:
        """Return whether the request has a token with any role."""
        return _token_role(request) is not None


class ShopMember(BasePermission):
    """Allows any user who belongs to a shop."""

    def has_permission(self, request: Request, _view: Any) -> bool:
        """Return whether the token names a shop, and has the role of owner, manager or employee."""
        return _token_role(request) in {User.OWNER, User.MANAGER, User.EMPLOYEE} and bool(request.auth.get("tenant_id"))


class ShopMemberManagersWrite(ShopMember):
    """Allows all of a shop's users to read, and only its owner and managers to write."""

    def has_permission(self, request: Request, view: Any) -> bool:
        """Return whether this is a GET by any user of a shop, or any request by its owner or a manager."""
        if not super().has_permission(request, view):
            return False
        return request.method == "GET" or _token_role(request) in {User.OWNER, User.MANAGER}
