"""Proof of ownership, which a store needs before it deletes or overwrites anything. A name is no proof.

`remove_own_data` reports an object that it has to leave with `self.system.left_data.record_kept(what, NO_PROOF)`.
"""

from holdfast.base.ownership import COMMENT, NO_PROOF, NotOwned, owns_container, owns_value, run_of

__all__ = ["COMMENT", "NO_PROOF", "NotOwned", "owns_container", "owns_value", "run_of"]
