"""Creates an unrelated shop with 2000 items and 500 sales. It runs in an application pod, from stdin."""
# ruff: noqa: E402 (models can be imported when Django is ready)

from decimal import Decimal

import django

django.setup()

from shop.core.models import Branch, Tenant, User
from shop.database.tenancy import platform_transaction, shop_transaction
from shop.inventory.models import Category, Item, StockAdjustment
from shop.sales.models import Terminal
from shop.sales.sell import next_sale_number, sell

with platform_transaction():
    tenant = Tenant.objects.using("platform").create(slug="neighbour", company_name="Neighbour")
    branch = Branch.objects.using("platform").create(tenant=tenant, name="Main street")
    till = Terminal.objects.using("platform").create(tenant=tenant, branch=branch, terminal_id="till-1")
    people = User.objects.using("platform")
    owner = people.create(username="neighbour.owner", role=User.OWNER, tenant=tenant, branch=branch)

sale_numbers = [next_sale_number(str(tenant.id)) for _ in range(500)]

with shop_transaction(tenant.id) as shop:
    category = Category.objects.create(tenant_id=shop.id, name="Rings")
    goods = Item.objects.bulk_create(
        Item(
            tenant_id=shop.id,
            sku=f"RING{number:04}",
            name=f"Ring {number}",
            category=category,
            branch_id=branch.id,
            karat=18,
            weight_grams=Decimal("4.250"),
            cost_price=Decimal("450.00"),
            selling_price=Decimal("750.00"),
            quantity=10,
        )
        for number in range(2000)
    )
    StockAdjustment.objects.bulk_create(
        StockAdjustment(
            tenant_id=shop.id, item=item, kind=StockAdjustment.OPENING, delta=item.quantity, user_id=owner.id
        )
        for item in goods
    )
    for item, sale_number in zip(goods, sale_numbers, strict=False):
        order = {
            "terminal_id": till.id,
            "items": [{"inventory_item_id": item.id, "quantity": 1}],
            "payment_method": "CASH",
            "tax_rate": Decimal("10.00"),
            "discount_type": None,
            "discount_value": Decimal("0.00"),
        }
        sell(shop, owner.id, order, sale_number)
