"""The shop's password hasher."""

from django.contrib.auth.hashers import PBKDF2PasswordHasher


class ShopHasher(PBKDF2PasswordHasher):
    """PBKDF2 with fewer rounds.

    Django's million rounds take half a second of CPU time, so two sign-ins would stall a small pod.
    """

    algorithm = "pbkdf2_shop"
    iterations = 60_000  # about 25 ms
