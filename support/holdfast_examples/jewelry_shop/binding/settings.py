"""What only the jewelry shop's promises need of a profile (key `own`)."""

from __future__ import annotations

from holdfast.profiles.model import Account, Section


class Own(Section):
    """How a deployment of the shop differs from another."""

    platform_admin: Account
    """the account that opens and closes shops"""
    reader: Account
    """the account that reads the shop's tables, to compare them with what customers were told"""
    signing_key: str
    """<secret>/<key> of the key that signs tokens"""
    settings: str
    """the ConfigMap with the settings of the application"""
    version: str
    """<config map>/<key> of the version that is delivered"""
    manage: str
    """the command that lists the migrations in an instance, such as python manage.py"""
    served_by_header: bool = True
    """whether answers name the instance that was asked"""
    drafts: bool = True
    """whether receipts can be drafted"""
    jobs: bool = True
    """whether there are background jobs"""
    receipts: bool = True
    """whether receipts are filled in later"""
    gold_price: bool = True
    """whether the price of gold is recorded"""
    export: bool = True
    """whether the stock can be exported"""
    web_sign_in: bool = True
    """whether there is a website to sign in to"""
