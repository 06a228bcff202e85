from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class Listing(_message.Message):
    __slots__ = ("id", "uuid", "user_id", "storefront_id", "title", "description", "price", "currency", "category_id", "status", "visibility", "quantity", "created_at", "updated_at", "deleted_at", "is_deleted", "images", "attributes")
    ID_FIELD_NUMBER: _ClassVar[int]
    UUID_FIELD_NUMBER: _ClassVar[int]
    USER_ID_FIELD_NUMBER: _ClassVar[int]
    STOREFRONT_ID_FIELD_NUMBER: _ClassVar[int]
    TITLE_FIELD_NUMBER: _ClassVar[int]
    DESCRIPTION_FIELD_NUMBER: _ClassVar[int]
    PRICE_FIELD_NUMBER: _ClassVar[int]
    CURRENCY_FIELD_NUMBER: _ClassVar[int]
    CATEGORY_ID_FIELD_NUMBER: _ClassVar[int]
    STATUS_FIELD_NUMBER: _ClassVar[int]
    VISIBILITY_FIELD_NUMBER: _ClassVar[int]
    QUANTITY_FIELD_NUMBER: _ClassVar[int]
    CREATED_AT_FIELD_NUMBER: _ClassVar[int]
    UPDATED_AT_FIELD_NUMBER: _ClassVar[int]
    DELETED_AT_FIELD_NUMBER: _ClassVar[int]
    IS_DELETED_FIELD_NUMBER: _ClassVar[int]
    IMAGES_FIELD_NUMBER: _ClassVar[int]
    ATTRIBUTES_FIELD_NUMBER: _ClassVar[int]
    id: int
    uuid: str
    user_id: int
    storefront_id: int
    title: str
    description: str
    price: float
    currency: str
    category_id: int
    status: str
    visibility: str
    quantity: int
    created_at: str
    updated_at: str
    deleted_at: str
    is_deleted: bool
    images: _containers.RepeatedCompositeFieldContainer[Image]
    attributes: _containers.RepeatedCompositeFieldContainer[Attribute]
    def __init__(self, id: _Optional[int] = ..., uuid: _Optional[str] = ..., user_id: _Optional[int] = ..., storefront_id: _Optional[int] = ..., title: _Optional[str] = ..., description: _Optional[str] = ..., price: _Optional[float] = ..., currency: _Optional[str] = ..., category_id: _Optional[int] = ..., status: _Optional[str] = ..., visibility: _Optional[str] = ..., quantity: _Optional[int] = ..., created_at: _Optional[str] = ..., updated_at: _Optional[str] = ..., deleted_at: _Optional[str] = ..., is_deleted: _Optional[bool] = ..., images: _Optional[_Iterable[_Union[Image, _Mapping]]] = ..., attributes: _Optional[_Iterable[_Union[Attribute, _Mapping]]] = ...) -> None: ...

class Image(_message.Message):
    __slots__ = ("id", "listing_id", "url", "thumbnail_url", "display_order", "is_primary")
    ID_FIELD_NUMBER: _ClassVar[int]
    LISTING_ID_FIELD_NUMBER: _ClassVar[int]
    URL_FIELD_NUMBER: _ClassVar[int]
    THUMBNAIL_URL_FIELD_NUMBER: _ClassVar[int]
    DISPLAY_ORDER_FIELD_NUMBER: _ClassVar[int]
    IS_PRIMARY_FIELD_NUMBER: _ClassVar[int]
    id: int
    listing_id: int
    url: str
    thumbnail_url: str
    display_order: int
    is_primary: bool
    def __init__(self, id: _Optional[int] = ..., listing_id: _Optional[int] = ..., url: _Optional[str] = ..., thumbnail_url: _Optional[str] = ..., display_order: _Optional[int] = ..., is_primary: _Optional[bool] = ...) -> None: ...

class Attribute(_message.Message):
    __slots__ = ("id", "listing_id", "attribute_key", "attribute_value")
    ID_FIELD_NUMBER: _ClassVar[int]
    LISTING_ID_FIELD_NUMBER: _ClassVar[int]
    ATTRIBUTE_KEY_FIELD_NUMBER: _ClassVar[int]
    ATTRIBUTE_VALUE_FIELD_NUMBER: _ClassVar[int]
    id: int
    listing_id: int
    attribute_key: str
    attribute_value: str
    def __init__(self, id: _Optional[int] = ..., listing_id: _Optional[int] = ..., attribute_key: _Optional[str] = ..., attribute_value: _Optional[str] = ...) -> None: ...

class GetListingRequest(_message.Message):
    __slots__ = ("id",)
    ID_FIELD_NUMBER: _ClassVar[int]
    id: int
    def __init__(self, id: _Optional[int] = ...) -> None: ...

class GetListingResponse(_message.Message):
    __slots__ = ("listing",)
    LISTING_FIELD_NUMBER: _ClassVar[int]
    listing: Listing
    def __init__(self, listing: _Optional[_Union[Listing, _Mapping]] = ...) -> None: ...

class CreateListingRequest(_message.Message):
    __slots__ = ("user_id", "storefront_id", "title", "description", "price", "currency", "category_id", "quantity", "sku")
    USER_ID_FIELD_NUMBER: _ClassVar[int]
    STOREFRONT_ID_FIELD_NUMBER: _ClassVar[int]
    TITLE_FIELD_NUMBER: _ClassVar[int]
    DESCRIPTION_FIELD_NUMBER: _ClassVar[int]
    PRICE_FIELD_NUMBER: _ClassVar[int]
    CURRENCY_FIELD_NUMBER: _ClassVar[int]
    CATEGORY_ID_FIELD_NUMBER: _ClassVar[int]
    QUANTITY_FIELD_NUMBER: _ClassVar[int]
    SKU_FIELD_NUMBER: _ClassVar[int]
    user_id: int
    storefront_id: int
    title: str
    description: str
    price: float
    currency: str
    category_id: int
    quantity: int
    sku: str
    def __init__(self, user_id: _Optional[int] = ..., storefront_id: _Optional[int] = ..., title: _Optional[str] = ..., description: _Optional[str] = ..., price: _Optional[float] = ..., currency: _Optional[str] = ..., category_id: _Optional[int] = ..., quantity: _Optional[int] = ..., sku: _Optional[str] = ...) -> None: ...

class CreateListingResponse(_message.Message):
    __slots__ = ("listing",)
    LISTING_FIELD_NUMBER: _ClassVar[int]
    listing: Listing
    def __init__(self, listing: _Optional[_Union[Listing, _Mapping]] = ...) -> None: ...

class UpdateListingRequest(_message.Message):
    __slots__ = ("id", "user_id", "title", "description", "price", "quantity", "status")
    ID_FIELD_NUMBER: _ClassVar[int]
    USER_ID_FIELD_NUMBER: _ClassVar[int]
    TITLE_FIELD_NUMBER: _ClassVar[int]
    DESCRIPTION_FIELD_NUMBER: _ClassVar[int]
    PRICE_FIELD_NUMBER: _ClassVar[int]
    QUANTITY_FIELD_NUMBER: _ClassVar[int]
    STATUS_FIELD_NUMBER: _ClassVar[int]
    id: int
    user_id: int
    title: str
    description: str
    price: float
    quantity: int
    status: str
    def __init__(self, id: _Optional[int] = ..., user_id: _Optional[int] = ..., title: _Optional[str] = ..., description: _Optional[str] = ..., price: _Optional[float] = ..., quantity: _Optional[int] = ..., status: _Optional[str] = ...) -> None: ...

class UpdateListingResponse(_message.Message):
    __slots__ = ("listing",)
    LISTING_FIELD_NUMBER: _ClassVar[int]
    listing: Listing
    def __init__(self, listing: _Optional[_Union[Listing, _Mapping]] = ...) -> None: ...

class DeleteListingRequest(_message.Message):
    __slots__ = ("id", "user_id")
    ID_FIELD_NUMBER: _ClassVar[int]
    USER_ID_FIELD_NUMBER: _ClassVar[int]
    id: int
    user_id: int
    def __init__(self, id: _Optional[int] = ..., user_id: _Optional[int] = ...) -> None: ...

class DeleteListingResponse(_message.Message):
    __slots__ = ("success",)
    SUCCESS_FIELD_NUMBER: _ClassVar[int]
    success: bool
    def __init__(self, success: _Optional[bool] = ...) -> None: ...

class SearchListingsRequest(_message.Message):
    __slots__ = ("query", "category_id", "min_price", "max_price", "limit", "offset")
    QUERY_FIELD_NUMBER: _ClassVar[int]
    CATEGORY_ID_FIELD_NUMBER: _ClassVar[int]
    MIN_PRICE_FIELD_NUMBER: _ClassVar[int]
    MAX_PRICE_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    query: str
    category_id: int
    min_price: float
    max_price: float
    limit: int
    offset: int
    def __init__(self, query: _Optional[str] = ..., category_id: _Optional[int] = ..., min_price: _Optional[float] = ..., max_price: _Optional[float] = ..., limit: _Optional[int] = ..., offset: _Optional[int] = ...) -> None: ...

class SearchListingsResponse(_message.Message):
    __slots__ = ("listings", "total")
    LISTINGS_FIELD_NUMBER: _ClassVar[int]
    TOTAL_FIELD_NUMBER: _ClassVar[int]
    listings: _containers.RepeatedCompositeFieldContainer[Listing]
    total: int
    def __init__(self, listings: _Optional[_Iterable[_Union[Listing, _Mapping]]] = ..., total: _Optional[int] = ...) -> None: ...

class ListListingsRequest(_message.Message):
    __slots__ = ("user_id", "storefront_id", "category_id", "status", "min_price", "max_price", "limit", "offset")
    USER_ID_FIELD_NUMBER: _ClassVar[int]
    STOREFRONT_ID_FIELD_NUMBER: _ClassVar[int]
    CATEGORY_ID_FIELD_NUMBER: _ClassVar[int]
    STATUS_FIELD_NUMBER: _ClassVar[int]
    MIN_PRICE_FIELD_NUMBER: _ClassVar[int]
    MAX_PRICE_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    user_id: int
    storefront_id: int
    category_id: int
    status: str
    min_price: float
    max_price: float
    limit: int
    offset: int
    def __init__(self, user_id: _Optional[int] = ..., storefront_id: _Optional[int] = ..., category_id: _Optional[int] = ..., status: _Optional[str] = ..., min_price: _Optional[float] = ..., max_price: _Optional[float] = ..., limit: _Optional[int] = ..., offset: _Optional[int] = ...) -> None: ...

class ListListingsResponse(_message.Message):
    __slots__ = ("listings", "total")
    LISTINGS_FIELD_NUMBER: _ClassVar[int]
    TOTAL_FIELD_NUMBER: _ClassVar[int]
    listings: _containers.RepeatedCompositeFieldContainer[Listing]
    total: int
    def __init__(self, listings: _Optional[_Iterable[_Union[Listing, _Mapping]]] = ..., total: _Optional[int] = ...) -> None: ...
