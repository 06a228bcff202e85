"""Work that the shop does in the background."""
