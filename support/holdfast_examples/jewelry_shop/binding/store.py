"""A shop at work: its people signed in, pieces in stock, sales made."""

from __future__ import annotations

import secrets
from collections import Counter
from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from decimal import Decimal
from typing import Any

from holdfast import Broken, Explanation, HttpResponse, Skipped, expect
from holdfast_examples.common.binding.responses import answered
from holdfast_examples.jewelry_shop.binding.api import Body, OpenShop, Person, Session

_NO_CATEGORY = ""


def unique(name: str) -> str:
    """The name with a tail of its own: an existing shop has what earlier runs have left."""
    return f"{name}-{secrets.token_hex(4)}"


@dataclass(frozen=True, slots=True)
class Piece:
    """A piece of jewellery as its creation was confirmed."""

    id: str
    sku: str
    sent: Mapping[str, Any]
    confirmed: Mapping[str, Any]

    @property
    def opening(self) -> int:
        """How many pieces the stock began with."""
        return int(self.sent["quantity"])


@dataclass(slots=True)
class Store:
    """One open shop with its people, and what the scenario has done in it."""

    shop: OpenShop
    owner: Session
    till: Session
    pieces: list[Piece] = field(default_factory=list)
    sales: list[HttpResponse] = field(default_factory=list)
    _category: str = _NO_CATEGORY
    _corrected: Counter[str] = field(default_factory=Counter)  # piece -> sum of its corrections of stock

    def person(self, role: str) -> Person:
        """The owner, or the employee. Raises Skipped when the shop has none."""
        if role != "owner" and self.shop.employee == self.shop.owner:
            raise Skipped("needs the account of a salesperson (profile key own.shops)")
        return self.shop.owner if role == "owner" else self.shop.employee

    def description(self, article: str, price: str, quantity: int, **others: Any) -> Body:
        """What the owner says of a new piece; the article number gets a tail of its own."""
        cost = str((Decimal(price) * Decimal("0.6")).quantize(Decimal("0.01")))  # below the price, or it is refused
        body = {
            "tenant": self.shop.tenant_id,
            "sku": unique(article),
            "name": f"Ring {article}",
            "category": self.category(),
            "karat": 18,
            "weight_grams": "4.250",
            "cost_price": cost,
            "selling_price": price,
            "quantity": quantity,
            "branch": self.shop.branch_id,
        }
        return {**body, **others}

    def category(self) -> str:
        """The shop's one category of goods, made when it is first needed."""
        if self._category == _NO_CATEGORY:
            answer = self.owner.add_category(unique("Rings"), self.shop.tenant_id)
            expect(answer, answered(201), "A new shop cannot add a category of goods")
            self._category = str(answer.json_field("id"))
        return self._category

    def stock(self, article: str, price: str, quantity: int) -> Piece:
        """Adds a piece with its opening stock. Raises Broken with the shop's cause when it is refused."""
        sent = self.description(article, price, quantity)
        answer = self.owner.add_item(sent)
        expect(answer, answered(201), "A new shop cannot take goods into stock")
        piece = Piece(self.id_of(sent, answer), str(sent["sku"]), sent, answer.body)
        self.pieces.append(piece)
        return piece

    def id_of(self, sent: Mapping[str, Any], confirmed: HttpResponse) -> str:
        """Of a new piece; the published shop confirms one without it. Raises Broken when it is not listed either."""
        if confirmed.json_field("id"):
            return str(confirmed.json_field("id"))
        for row in self.owner.each_row(f"/api/inventory/items/?search={sent['sku']}"):
            if row["sku"] == sent["sku"]:
                return str(row["id"])
        headline = "Goods that were taken into stock are not in the stock list"
        raise Broken(Explanation(headline, observations=[f"no {sent['sku']}"]))

    def correct(self, piece: Piece, kind: str, quantity: int) -> None:
        """ADD, DEDUCT or SET, while nobody sells. Raises Broken when it is refused."""
        expect(self.owner.adjust(piece.id, kind, quantity), answered(200), "A correction of stock was refused")
        lines = [
            line for sale in self.confirmed for line in sale.json_field("items") if line["inventory_item"] == piece.id
        ]
        left = self.stocked[piece.id] - sum(int(line["quantity"]) for line in lines)
        self._corrected[piece.id] += {"ADD": quantity, "DEDUCT": -quantity, "SET": quantity - left}[kind]

    @property
    def stocked(self) -> dict[str, int]:
        """Opening stock and corrections of each piece, by its id, as they were confirmed."""
        return {piece.id: piece.opening + self._corrected[piece.id] for piece in self.pieces}

    def sell(self, *lines: tuple[Piece, int], tax: str = "10.00", terminal: str = "") -> HttpResponse:
        """One attempt to sell; the answer is kept, whatever it is."""
        wanted = [(piece.id, quantity) for piece, quantity in lines]
        answer = self.till.sell(terminal or self.shop.terminal_id, wanted, tax)
        self.sales.append(answer)
        return answer

    def open_tills(self, number: int) -> list[str]:
        """So many further tills in the shop's branch; their ids."""
        answers = [self.owner.add_till(unique("till"), self.shop.branch_id) for _ in range(number)]
        for answer in answers:
            expect(answer, answered(201), "A shop cannot open a further till")
        return [str(answer.json_field("id")) for answer in answers]

    def rush(self, piece: Piece, tills: Sequence[str]) -> list[HttpResponse]:
        """Every till sells one piece at the same moment; the answers in the order of the tills."""
        with ThreadPoolExecutor(max_workers=len(tills)) as pool:
            answers = list(pool.map(lambda till: self.till.sell(till, [(piece.id, 1)]), tills))
        self.sales += answers
        return answers

    @property
    def confirmed(self) -> list[HttpResponse]:
        """The sales that the shop has confirmed."""
        return [answer for answer in self.sales if answer.status == 201]
