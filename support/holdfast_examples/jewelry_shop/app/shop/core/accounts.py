"""The API for signing in, refreshing JWTs, and reading the user's profile."""

import logging
from datetime import timedelta
from typing import Any

from django.contrib.auth.hashers import check_password
from django.utils import timezone
from rest_framework import serializers
from rest_framework.exceptions import AuthenticationFailed
from rest_framework.request import Request
from rest_framework.response import Response
from rest_framework.views import APIView
from rest_framework_simplejwt.exceptions import InvalidToken, TokenError
from rest_framework_simplejwt.tokens import RefreshToken

from shop.config import config
from shop.core.models import User
from shop.core.permissions import SignedIn
from shop.database.tenancy import active_shop_transaction, platform_transaction
from shop.logs import log_event
from shop.sabotage import sabotaged

_CLAIMS = ("username", "email", "role", "tenant_id", "branch_id", "language", "theme")


class Credentials(serializers.Serializer):
    """The request body of a sign-in."""

    username = serializers.CharField(max_length=150)
    password = serializers.CharField(max_length=200, trim_whitespace=False)


def sign_in(username: str, password: str) -> User:
    """Check the password, update `last_login`, and return the user. Raise AuthenticationFailed without any write.

    The tenant is not known yet, so this uses the platform connection. The password is checked between two transactions,
    because hashing takes far longer than they do.
    """
    with platform_transaction():
        user = User.objects.using("platform").filter(username=username).first()
    password_ok = user is not None and (sabotaged("any_password") or check_password(password, user.password))
    if user is None or not password_ok:
        log_event("sign_in", "sign-in refused", logging.WARNING)
        raise AuthenticationFailed("No account with this name and password.")
    with platform_transaction():
        User.objects.using("platform").filter(id=user.id).update(last_login=timezone.now())
    log_event("sign_in", "signed in", user_id=user.id, tenant_id=user.tenant_id and str(user.tenant_id))
    return user


def _issue_tokens(user_claims: dict[str, Any]) -> dict[str, str]:
    """Return a new access token and refresh token with these claims."""
    now = timezone.now()
    refresh = RefreshToken()
    for name, value in user_claims.items():
        refresh[name] = value
    refresh.set_exp(from_time=now, lifetime=timedelta(seconds=config.jwt_refresh_s))
    access = refresh.access_token
    access.set_exp(from_time=now, lifetime=timedelta(seconds=config.jwt_access_s))
    return {"access": str(access), "refresh": str(refresh)}


class _PublicView(APIView):
    """The base of views that need no token, and that ignore an invalid one."""

    authentication_classes = ()
    permission_classes = ()

    def get_authenticate_header(self, _request: Request) -> str:
        """Return the WWW-Authenticate header, which makes a failed sign-in a 401 instead of a 403."""
        return 'Bearer realm="api"'


class Login(_PublicView):
    """POST /api/auth/login/"""

    def post(self, request: Request) -> Response:
        """Check the user name and password, and return new tokens and the user's profile."""
        if sabotaged("log_credentials"):
            log_event("sign_in", "sign-in asked for", body=dict(request.data))
        body = Credentials(data=request.data)
        body.is_valid(raise_exception=True)
        user = sign_in(**body.validated_data)
        profile = user.as_dict()
        claims = {"user_id": user.id, **{name: profile[name] for name in _CLAIMS}}
        return Response({**_issue_tokens(claims), "user": profile, "mfa_required": False})


class Refresh(_PublicView):
    """POST /api/auth/refresh/"""

    def post(self, request: Request) -> Response:
        """Exchange a refresh token for new tokens with the same claims."""
        encoded_token = request.data.get("refresh")
        if not encoded_token:
            raise serializers.ValidationError({"refresh": ["This field is required."]})
        try:
            old_token = RefreshToken(encoded_token)
        except TokenError as error:
            raise InvalidToken(str(error)) from error
        return Response(_issue_tokens({name: old_token[name] for name in ("user_id", *_CLAIMS)}))


class Profile(APIView):
    """GET /api/user/profile/"""

    permission_classes = (SignedIn,)

    def get(self, request: Request) -> Response:
        """Return the signed-in user's profile from the database."""
        if request.auth.get("role") == User.PLATFORM_ADMIN:
            with platform_transaction():
                user = User.objects.using("platform").filter(id=request.auth["user_id"]).first()
        else:
            with active_shop_transaction(request.user) as shop:
                user = User.objects.filter(tenant_id=shop.id, id=request.auth["user_id"]).first()
        if user is None:
            raise AuthenticationFailed("The account of this sign-in does not exist any more.")
        return Response(user.as_dict())
