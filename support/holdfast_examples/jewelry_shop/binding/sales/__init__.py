"""Goods, sales and books."""
