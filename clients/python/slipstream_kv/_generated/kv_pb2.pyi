from google.protobuf import duration_pb2 as _duration_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor
LEVEL_ALL: Level
LEVEL_ONE: Level
LEVEL_QUORUM: Level
LEVEL_SERIAL: Level
LEVEL_UNSPECIFIED: Level
LIST_DETAIL_KEYS: ListDetail
LIST_DETAIL_UNSPECIFIED: ListDetail
LIST_DETAIL_VALUES: ListDetail
LIST_DETAIL_VERSIONS: ListDetail
OPERATION_KIND_DELETE: OperationKind
OPERATION_KIND_GET: OperationKind
OPERATION_KIND_PUT: OperationKind
OPERATION_KIND_UNSPECIFIED: OperationKind

class BatchWriteRequest(_message.Message):
    __slots__ = ["level", "operations", "token"]
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    OPERATIONS_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    level: Level
    operations: _containers.RepeatedCompositeFieldContainer[Operation]
    token: str
    def __init__(self, operations: _Optional[_Iterable[_Union[Operation, _Mapping]]] = ..., level: _Optional[_Union[Level, str]] = ..., token: _Optional[str] = ...) -> None: ...

class BatchWriteResponse(_message.Message):
    __slots__ = ["level", "superseded", "token", "versions"]
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    SUPERSEDED_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    VERSIONS_FIELD_NUMBER: _ClassVar[int]
    level: Level
    superseded: _containers.RepeatedCompositeFieldContainer[Superseded]
    token: str
    versions: _containers.RepeatedCompositeFieldContainer[Version]
    def __init__(self, versions: _Optional[_Iterable[_Union[Version, _Mapping]]] = ..., level: _Optional[_Union[Level, str]] = ..., token: _Optional[str] = ..., superseded: _Optional[_Iterable[_Union[Superseded, _Mapping]]] = ...) -> None: ...

class CountRequest(_message.Message):
    __slots__ = ["allow_behind", "range", "token"]
    ALLOW_BEHIND_FIELD_NUMBER: _ClassVar[int]
    RANGE_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    allow_behind: bool
    range: KeyRange
    token: str
    def __init__(self, range: _Optional[_Union[KeyRange, _Mapping]] = ..., token: _Optional[str] = ..., allow_behind: bool = ...) -> None: ...

class CountResponse(_message.Message):
    __slots__ = ["count", "incomplete", "token"]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    INCOMPLETE_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    count: int
    incomplete: Incomplete
    token: str
    def __init__(self, count: _Optional[int] = ..., token: _Optional[str] = ..., incomplete: _Optional[_Union[Incomplete, _Mapping]] = ...) -> None: ...

class DeleteRangeRequest(_message.Message):
    __slots__ = ["allow_behind", "level", "range", "token"]
    ALLOW_BEHIND_FIELD_NUMBER: _ClassVar[int]
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    RANGE_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    allow_behind: bool
    level: Level
    range: KeyRange
    token: str
    def __init__(self, range: _Optional[_Union[KeyRange, _Mapping]] = ..., level: _Optional[_Union[Level, str]] = ..., token: _Optional[str] = ..., allow_behind: bool = ...) -> None: ...

class DeleteRangeResponse(_message.Message):
    __slots__ = ["deleted_count", "incomplete", "level", "token"]
    DELETED_COUNT_FIELD_NUMBER: _ClassVar[int]
    INCOMPLETE_FIELD_NUMBER: _ClassVar[int]
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    deleted_count: int
    incomplete: Incomplete
    level: Level
    token: str
    def __init__(self, deleted_count: _Optional[int] = ..., level: _Optional[_Union[Level, str]] = ..., token: _Optional[str] = ..., incomplete: _Optional[_Union[Incomplete, _Mapping]] = ...) -> None: ...

class DeleteRequest(_message.Message):
    __slots__ = ["key", "level", "token"]
    KEY_FIELD_NUMBER: _ClassVar[int]
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    key: bytes
    level: Level
    token: str
    def __init__(self, key: _Optional[bytes] = ..., level: _Optional[_Union[Level, str]] = ..., token: _Optional[str] = ...) -> None: ...

class DeleteResponse(_message.Message):
    __slots__ = ["level", "superseded", "token", "version"]
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    SUPERSEDED_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    level: Level
    superseded: _containers.RepeatedCompositeFieldContainer[Superseded]
    token: str
    version: Version
    def __init__(self, version: _Optional[_Union[Version, _Mapping]] = ..., level: _Optional[_Union[Level, str]] = ..., token: _Optional[str] = ..., superseded: _Optional[_Iterable[_Union[Superseded, _Mapping]]] = ...) -> None: ...

class DigestsRequest(_message.Message):
    __slots__ = ["level", "ranges", "token"]
    class Range(_message.Message):
        __slots__ = ["keys", "splits"]
        KEYS_FIELD_NUMBER: _ClassVar[int]
        SPLITS_FIELD_NUMBER: _ClassVar[int]
        keys: KeyRange
        splits: _containers.RepeatedScalarFieldContainer[bytes]
        def __init__(self, keys: _Optional[_Union[KeyRange, _Mapping]] = ..., splits: _Optional[_Iterable[bytes]] = ...) -> None: ...
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    RANGES_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    level: Level
    ranges: _containers.RepeatedCompositeFieldContainer[DigestsRequest.Range]
    token: str
    def __init__(self, ranges: _Optional[_Iterable[_Union[DigestsRequest.Range, _Mapping]]] = ..., level: _Optional[_Union[Level, str]] = ..., token: _Optional[str] = ...) -> None: ...

class DigestsResponse(_message.Message):
    __slots__ = ["clock_ms", "cluster_id", "damaged", "digests", "level", "token"]
    CLOCK_MS_FIELD_NUMBER: _ClassVar[int]
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    DAMAGED_FIELD_NUMBER: _ClassVar[int]
    DIGESTS_FIELD_NUMBER: _ClassVar[int]
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    clock_ms: int
    cluster_id: int
    damaged: bool
    digests: _containers.RepeatedCompositeFieldContainer[RangeDigest]
    level: Level
    token: str
    def __init__(self, digests: _Optional[_Iterable[_Union[RangeDigest, _Mapping]]] = ..., clock_ms: _Optional[int] = ..., cluster_id: _Optional[int] = ..., level: _Optional[_Union[Level, str]] = ..., token: _Optional[str] = ..., damaged: bool = ...) -> None: ...

class GetRequest(_message.Message):
    __slots__ = ["allow_behind", "key", "level", "token"]
    ALLOW_BEHIND_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    allow_behind: bool
    key: bytes
    level: Level
    token: str
    def __init__(self, key: _Optional[bytes] = ..., level: _Optional[_Union[Level, str]] = ..., token: _Optional[str] = ..., allow_behind: bool = ...) -> None: ...

class GetResponse(_message.Message):
    __slots__ = ["expires_at_ms", "level", "token", "value", "version"]
    EXPIRES_AT_MS_FIELD_NUMBER: _ClassVar[int]
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    expires_at_ms: int
    level: Level
    token: str
    value: bytes
    version: Version
    def __init__(self, value: _Optional[bytes] = ..., version: _Optional[_Union[Version, _Mapping]] = ..., expires_at_ms: _Optional[int] = ..., level: _Optional[_Union[Level, str]] = ..., token: _Optional[str] = ...) -> None: ...

class Incomplete(_message.Message):
    __slots__ = ["cause", "keys_missing", "message"]
    class Cause(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    CAUSE_CATCHING_UP: Incomplete.Cause
    CAUSE_DAMAGE: Incomplete.Cause
    CAUSE_FIELD_NUMBER: _ClassVar[int]
    CAUSE_HELD_BACK: Incomplete.Cause
    CAUSE_MIRROR: Incomplete.Cause
    CAUSE_UNSPECIFIED: Incomplete.Cause
    KEYS_MISSING_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    cause: Incomplete.Cause
    keys_missing: bool
    message: str
    def __init__(self, cause: _Optional[_Union[Incomplete.Cause, str]] = ..., keys_missing: bool = ..., message: _Optional[str] = ...) -> None: ...

class IncrementRequest(_message.Message):
    __slots__ = ["allow_behind", "by", "key", "level", "must_exist", "token", "ttl"]
    ALLOW_BEHIND_FIELD_NUMBER: _ClassVar[int]
    BY_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    MUST_EXIST_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    TTL_FIELD_NUMBER: _ClassVar[int]
    allow_behind: bool
    by: int
    key: bytes
    level: Level
    must_exist: bool
    token: str
    ttl: _duration_pb2.Duration
    def __init__(self, key: _Optional[bytes] = ..., by: _Optional[int] = ..., ttl: _Optional[_Union[_duration_pb2.Duration, _Mapping]] = ..., level: _Optional[_Union[Level, str]] = ..., token: _Optional[str] = ..., must_exist: bool = ..., allow_behind: bool = ...) -> None: ...

class IncrementResponse(_message.Message):
    __slots__ = ["expires_at_ms", "level", "superseded", "token", "value", "version"]
    EXPIRES_AT_MS_FIELD_NUMBER: _ClassVar[int]
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    SUPERSEDED_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    expires_at_ms: int
    level: Level
    superseded: _containers.RepeatedCompositeFieldContainer[Superseded]
    token: str
    value: int
    version: Version
    def __init__(self, value: _Optional[int] = ..., version: _Optional[_Union[Version, _Mapping]] = ..., expires_at_ms: _Optional[int] = ..., level: _Optional[_Union[Level, str]] = ..., token: _Optional[str] = ..., superseded: _Optional[_Iterable[_Union[Superseded, _Mapping]]] = ...) -> None: ...

class KeyRange(_message.Message):
    __slots__ = ["prefix", "to"]
    FROM_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    TO_FIELD_NUMBER: _ClassVar[int]
    prefix: bytes
    to: bytes
    def __init__(self, prefix: _Optional[bytes] = ..., to: _Optional[bytes] = ..., **kwargs) -> None: ...

class ListRequest(_message.Message):
    __slots__ = ["allow_behind", "background", "detail", "limit", "page_token", "range", "reverse", "token"]
    ALLOW_BEHIND_FIELD_NUMBER: _ClassVar[int]
    BACKGROUND_FIELD_NUMBER: _ClassVar[int]
    DETAIL_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    RANGE_FIELD_NUMBER: _ClassVar[int]
    REVERSE_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    allow_behind: bool
    background: bool
    detail: ListDetail
    limit: int
    page_token: bytes
    range: KeyRange
    reverse: bool
    token: str
    def __init__(self, range: _Optional[_Union[KeyRange, _Mapping]] = ..., reverse: bool = ..., limit: _Optional[int] = ..., detail: _Optional[_Union[ListDetail, str]] = ..., page_token: _Optional[bytes] = ..., token: _Optional[str] = ..., background: bool = ..., allow_behind: bool = ...) -> None: ...

class ListResponse(_message.Message):
    __slots__ = ["incomplete", "items", "next_page_token", "token"]
    INCOMPLETE_FIELD_NUMBER: _ClassVar[int]
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    incomplete: Incomplete
    items: _containers.RepeatedCompositeFieldContainer[ScanResponse.Item]
    next_page_token: bytes
    token: str
    def __init__(self, items: _Optional[_Iterable[_Union[ScanResponse.Item, _Mapping]]] = ..., next_page_token: _Optional[bytes] = ..., token: _Optional[str] = ..., incomplete: _Optional[_Union[Incomplete, _Mapping]] = ...) -> None: ...

class MultiGetRequest(_message.Message):
    __slots__ = ["allow_behind", "background", "keys", "level", "token"]
    ALLOW_BEHIND_FIELD_NUMBER: _ClassVar[int]
    BACKGROUND_FIELD_NUMBER: _ClassVar[int]
    KEYS_FIELD_NUMBER: _ClassVar[int]
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    allow_behind: bool
    background: bool
    keys: _containers.RepeatedScalarFieldContainer[bytes]
    level: Level
    token: str
    def __init__(self, keys: _Optional[_Iterable[bytes]] = ..., level: _Optional[_Union[Level, str]] = ..., token: _Optional[str] = ..., background: bool = ..., allow_behind: bool = ...) -> None: ...

class MultiGetResponse(_message.Message):
    __slots__ = ["items", "level", "token"]
    class Item(_message.Message):
        __slots__ = ["expires_at_ms", "found", "value", "version"]
        EXPIRES_AT_MS_FIELD_NUMBER: _ClassVar[int]
        FOUND_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        VERSION_FIELD_NUMBER: _ClassVar[int]
        expires_at_ms: int
        found: bool
        value: bytes
        version: Version
        def __init__(self, found: bool = ..., value: _Optional[bytes] = ..., version: _Optional[_Union[Version, _Mapping]] = ..., expires_at_ms: _Optional[int] = ...) -> None: ...
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[MultiGetResponse.Item]
    level: Level
    token: str
    def __init__(self, items: _Optional[_Iterable[_Union[MultiGetResponse.Item, _Mapping]]] = ..., level: _Optional[_Union[Level, str]] = ..., token: _Optional[str] = ...) -> None: ...

class Operation(_message.Message):
    __slots__ = ["expires_at_ms", "key", "kind", "ttl", "value"]
    EXPIRES_AT_MS_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    TTL_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    expires_at_ms: int
    key: bytes
    kind: OperationKind
    ttl: _duration_pb2.Duration
    value: bytes
    def __init__(self, kind: _Optional[_Union[OperationKind, str]] = ..., key: _Optional[bytes] = ..., value: _Optional[bytes] = ..., ttl: _Optional[_Union[_duration_pb2.Duration, _Mapping]] = ..., expires_at_ms: _Optional[int] = ...) -> None: ...

class PipelineRequest(_message.Message):
    __slots__ = ["allow_behind", "id", "level", "operations", "token"]
    ALLOW_BEHIND_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    OPERATIONS_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    allow_behind: bool
    id: int
    level: Level
    operations: _containers.RepeatedCompositeFieldContainer[Operation]
    token: str
    def __init__(self, id: _Optional[int] = ..., operations: _Optional[_Iterable[_Union[Operation, _Mapping]]] = ..., level: _Optional[_Union[Level, str]] = ..., token: _Optional[str] = ..., allow_behind: bool = ...) -> None: ...

class PipelineResponse(_message.Message):
    __slots__ = ["id", "level", "results", "superseded", "token"]
    class Result(_message.Message):
        __slots__ = ["code", "message", "reason", "value", "version"]
        CODE_FIELD_NUMBER: _ClassVar[int]
        MESSAGE_FIELD_NUMBER: _ClassVar[int]
        REASON_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        VERSION_FIELD_NUMBER: _ClassVar[int]
        code: int
        message: str
        reason: str
        value: bytes
        version: Version
        def __init__(self, code: _Optional[int] = ..., value: _Optional[bytes] = ..., version: _Optional[_Union[Version, _Mapping]] = ..., reason: _Optional[str] = ..., message: _Optional[str] = ...) -> None: ...
    ID_FIELD_NUMBER: _ClassVar[int]
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    SUPERSEDED_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    id: int
    level: Level
    results: _containers.RepeatedCompositeFieldContainer[PipelineResponse.Result]
    superseded: _containers.RepeatedCompositeFieldContainer[Superseded]
    token: str
    def __init__(self, id: _Optional[int] = ..., results: _Optional[_Iterable[_Union[PipelineResponse.Result, _Mapping]]] = ..., level: _Optional[_Union[Level, str]] = ..., token: _Optional[str] = ..., superseded: _Optional[_Iterable[_Union[Superseded, _Mapping]]] = ...) -> None: ...

class Precondition(_message.Message):
    __slots__ = ["key", "present", "value", "version"]
    KEY_FIELD_NUMBER: _ClassVar[int]
    PRESENT_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    key: bytes
    present: bool
    value: bytes
    version: Version
    def __init__(self, key: _Optional[bytes] = ..., present: bool = ..., version: _Optional[_Union[Version, _Mapping]] = ..., value: _Optional[bytes] = ...) -> None: ...

class PutRequest(_message.Message):
    __slots__ = ["key", "level", "token", "ttl", "value"]
    KEY_FIELD_NUMBER: _ClassVar[int]
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    TTL_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    key: bytes
    level: Level
    token: str
    ttl: _duration_pb2.Duration
    value: bytes
    def __init__(self, key: _Optional[bytes] = ..., value: _Optional[bytes] = ..., ttl: _Optional[_Union[_duration_pb2.Duration, _Mapping]] = ..., level: _Optional[_Union[Level, str]] = ..., token: _Optional[str] = ...) -> None: ...

class PutResponse(_message.Message):
    __slots__ = ["level", "superseded", "token", "version"]
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    SUPERSEDED_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    level: Level
    superseded: _containers.RepeatedCompositeFieldContainer[Superseded]
    token: str
    version: Version
    def __init__(self, version: _Optional[_Union[Version, _Mapping]] = ..., level: _Optional[_Union[Level, str]] = ..., token: _Optional[str] = ..., superseded: _Optional[_Iterable[_Union[Superseded, _Mapping]]] = ...) -> None: ...

class RangeDigest(_message.Message):
    __slots__ = ["bytes", "count", "digest"]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    DIGEST_FIELD_NUMBER: _ClassVar[int]
    bytes: int
    count: int
    digest: bytes
    def __init__(self, count: _Optional[int] = ..., digest: _Optional[bytes] = ..., bytes: _Optional[int] = ...) -> None: ...

class ScanRequest(_message.Message):
    __slots__ = ["allow_behind", "keys_only", "page_size", "page_token", "prefix", "token"]
    ALLOW_BEHIND_FIELD_NUMBER: _ClassVar[int]
    KEYS_ONLY_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    allow_behind: bool
    keys_only: bool
    page_size: int
    page_token: bytes
    prefix: bytes
    token: str
    def __init__(self, prefix: _Optional[bytes] = ..., page_token: _Optional[bytes] = ..., page_size: _Optional[int] = ..., keys_only: bool = ..., token: _Optional[str] = ..., allow_behind: bool = ...) -> None: ...

class ScanResponse(_message.Message):
    __slots__ = ["incomplete", "items", "next_page_token", "token"]
    class Item(_message.Message):
        __slots__ = ["expires_at_ms", "key", "value", "value_digest", "version"]
        EXPIRES_AT_MS_FIELD_NUMBER: _ClassVar[int]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_DIGEST_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        VERSION_FIELD_NUMBER: _ClassVar[int]
        expires_at_ms: int
        key: bytes
        value: bytes
        value_digest: bytes
        version: Version
        def __init__(self, key: _Optional[bytes] = ..., value: _Optional[bytes] = ..., version: _Optional[_Union[Version, _Mapping]] = ..., expires_at_ms: _Optional[int] = ..., value_digest: _Optional[bytes] = ...) -> None: ...
    INCOMPLETE_FIELD_NUMBER: _ClassVar[int]
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    incomplete: Incomplete
    items: _containers.RepeatedCompositeFieldContainer[ScanResponse.Item]
    next_page_token: bytes
    token: str
    def __init__(self, items: _Optional[_Iterable[_Union[ScanResponse.Item, _Mapping]]] = ..., next_page_token: _Optional[bytes] = ..., token: _Optional[str] = ..., incomplete: _Optional[_Union[Incomplete, _Mapping]] = ...) -> None: ...

class Superseded(_message.Message):
    __slots__ = ["by", "version"]
    BY_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    by: Version
    version: Version
    def __init__(self, version: _Optional[_Union[Version, _Mapping]] = ..., by: _Optional[_Union[Version, _Mapping]] = ...) -> None: ...

class TouchRequest(_message.Message):
    __slots__ = ["allow_behind", "key", "level", "token", "ttl"]
    ALLOW_BEHIND_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    TTL_FIELD_NUMBER: _ClassVar[int]
    allow_behind: bool
    key: bytes
    level: Level
    token: str
    ttl: _duration_pb2.Duration
    def __init__(self, key: _Optional[bytes] = ..., ttl: _Optional[_Union[_duration_pb2.Duration, _Mapping]] = ..., level: _Optional[_Union[Level, str]] = ..., token: _Optional[str] = ..., allow_behind: bool = ...) -> None: ...

class TouchResponse(_message.Message):
    __slots__ = ["expires_at_ms", "level", "superseded", "token", "version"]
    EXPIRES_AT_MS_FIELD_NUMBER: _ClassVar[int]
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    SUPERSEDED_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    expires_at_ms: int
    level: Level
    superseded: _containers.RepeatedCompositeFieldContainer[Superseded]
    token: str
    version: Version
    def __init__(self, version: _Optional[_Union[Version, _Mapping]] = ..., expires_at_ms: _Optional[int] = ..., level: _Optional[_Union[Level, str]] = ..., token: _Optional[str] = ..., superseded: _Optional[_Iterable[_Union[Superseded, _Mapping]]] = ...) -> None: ...

class TransactRequest(_message.Message):
    __slots__ = ["allow_behind", "level", "operations", "preconditions", "token"]
    ALLOW_BEHIND_FIELD_NUMBER: _ClassVar[int]
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    OPERATIONS_FIELD_NUMBER: _ClassVar[int]
    PRECONDITIONS_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    allow_behind: bool
    level: Level
    operations: _containers.RepeatedCompositeFieldContainer[Operation]
    preconditions: _containers.RepeatedCompositeFieldContainer[Precondition]
    token: str
    def __init__(self, preconditions: _Optional[_Iterable[_Union[Precondition, _Mapping]]] = ..., operations: _Optional[_Iterable[_Union[Operation, _Mapping]]] = ..., level: _Optional[_Union[Level, str]] = ..., token: _Optional[str] = ..., allow_behind: bool = ...) -> None: ...

class TransactResponse(_message.Message):
    __slots__ = ["level", "superseded", "token", "versions"]
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    SUPERSEDED_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    VERSIONS_FIELD_NUMBER: _ClassVar[int]
    level: Level
    superseded: _containers.RepeatedCompositeFieldContainer[Superseded]
    token: str
    versions: _containers.RepeatedCompositeFieldContainer[Version]
    def __init__(self, versions: _Optional[_Iterable[_Union[Version, _Mapping]]] = ..., level: _Optional[_Union[Level, str]] = ..., token: _Optional[str] = ..., superseded: _Optional[_Iterable[_Union[Superseded, _Mapping]]] = ...) -> None: ...

class TransactionRequest(_message.Message):
    __slots__ = ["begin", "commit", "operation", "rollback"]
    class Begin(_message.Message):
        __slots__ = ["allow_behind", "token"]
        ALLOW_BEHIND_FIELD_NUMBER: _ClassVar[int]
        TOKEN_FIELD_NUMBER: _ClassVar[int]
        allow_behind: bool
        token: str
        def __init__(self, token: _Optional[str] = ..., allow_behind: bool = ...) -> None: ...
    class Commit(_message.Message):
        __slots__ = ["level"]
        LEVEL_FIELD_NUMBER: _ClassVar[int]
        level: Level
        def __init__(self, level: _Optional[_Union[Level, str]] = ...) -> None: ...
    class Rollback(_message.Message):
        __slots__ = []
        def __init__(self) -> None: ...
    BEGIN_FIELD_NUMBER: _ClassVar[int]
    COMMIT_FIELD_NUMBER: _ClassVar[int]
    OPERATION_FIELD_NUMBER: _ClassVar[int]
    ROLLBACK_FIELD_NUMBER: _ClassVar[int]
    begin: TransactionRequest.Begin
    commit: TransactionRequest.Commit
    operation: Operation
    rollback: TransactionRequest.Rollback
    def __init__(self, begin: _Optional[_Union[TransactionRequest.Begin, _Mapping]] = ..., operation: _Optional[_Union[Operation, _Mapping]] = ..., commit: _Optional[_Union[TransactionRequest.Commit, _Mapping]] = ..., rollback: _Optional[_Union[TransactionRequest.Rollback, _Mapping]] = ...) -> None: ...

class TransactionResponse(_message.Message):
    __slots__ = ["expires_at_ms", "found", "level", "superseded", "token", "value", "version", "versions"]
    EXPIRES_AT_MS_FIELD_NUMBER: _ClassVar[int]
    FOUND_FIELD_NUMBER: _ClassVar[int]
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    SUPERSEDED_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    VERSIONS_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    expires_at_ms: int
    found: bool
    level: Level
    superseded: _containers.RepeatedCompositeFieldContainer[Superseded]
    token: str
    value: bytes
    version: Version
    versions: _containers.RepeatedCompositeFieldContainer[Version]
    def __init__(self, found: bool = ..., value: _Optional[bytes] = ..., version: _Optional[_Union[Version, _Mapping]] = ..., versions: _Optional[_Iterable[_Union[Version, _Mapping]]] = ..., expires_at_ms: _Optional[int] = ..., level: _Optional[_Union[Level, str]] = ..., token: _Optional[str] = ..., superseded: _Optional[_Iterable[_Union[Superseded, _Mapping]]] = ...) -> None: ...

class Version(_message.Message):
    __slots__ = ["actor", "hlc"]
    ACTOR_FIELD_NUMBER: _ClassVar[int]
    HLC_FIELD_NUMBER: _ClassVar[int]
    actor: int
    hlc: int
    def __init__(self, hlc: _Optional[int] = ..., actor: _Optional[int] = ...) -> None: ...

class WaitRequest(_message.Message):
    __slots__ = ["level", "token", "version"]
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    level: Level
    token: str
    version: Version
    def __init__(self, version: _Optional[_Union[Version, _Mapping]] = ..., level: _Optional[_Union[Level, str]] = ..., token: _Optional[str] = ...) -> None: ...

class WaitResponse(_message.Message):
    __slots__ = ["edge", "level", "token"]
    EDGE_FIELD_NUMBER: _ClassVar[int]
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    edge: bool
    level: Level
    token: str
    def __init__(self, level: _Optional[_Union[Level, str]] = ..., token: _Optional[str] = ..., edge: bool = ...) -> None: ...

class WatchRequest(_message.Message):
    __slots__ = ["allow_behind", "expiry", "key", "keys_only", "may_start_over", "present", "progress_interval_ms", "range", "token"]
    ALLOW_BEHIND_FIELD_NUMBER: _ClassVar[int]
    EXPIRY_FIELD_NUMBER: _ClassVar[int]
    KEYS_ONLY_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    MAY_START_OVER_FIELD_NUMBER: _ClassVar[int]
    PRESENT_FIELD_NUMBER: _ClassVar[int]
    PROGRESS_INTERVAL_MS_FIELD_NUMBER: _ClassVar[int]
    RANGE_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    allow_behind: bool
    expiry: bool
    key: bytes
    keys_only: bool
    may_start_over: bool
    present: bool
    progress_interval_ms: int
    range: KeyRange
    token: str
    def __init__(self, key: _Optional[bytes] = ..., range: _Optional[_Union[KeyRange, _Mapping]] = ..., token: _Optional[str] = ..., present: bool = ..., may_start_over: bool = ..., expiry: bool = ..., keys_only: bool = ..., progress_interval_ms: _Optional[int] = ..., allow_behind: bool = ...) -> None: ...

class WatchResponse(_message.Message):
    __slots__ = ["clock_ms", "current", "cut_off", "events", "expiry", "fell_behind", "incomplete", "member_count", "reachable_count", "starts_over", "token"]
    class Event(_message.Message):
        __slots__ = ["deleted", "expired", "expires_at_ms", "key", "value", "version"]
        DELETED_FIELD_NUMBER: _ClassVar[int]
        EXPIRED_FIELD_NUMBER: _ClassVar[int]
        EXPIRES_AT_MS_FIELD_NUMBER: _ClassVar[int]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        VERSION_FIELD_NUMBER: _ClassVar[int]
        deleted: bool
        expired: bool
        expires_at_ms: int
        key: bytes
        value: bytes
        version: Version
        def __init__(self, key: _Optional[bytes] = ..., value: _Optional[bytes] = ..., version: _Optional[_Union[Version, _Mapping]] = ..., expires_at_ms: _Optional[int] = ..., deleted: bool = ..., expired: bool = ...) -> None: ...
    CLOCK_MS_FIELD_NUMBER: _ClassVar[int]
    CURRENT_FIELD_NUMBER: _ClassVar[int]
    CUT_OFF_FIELD_NUMBER: _ClassVar[int]
    EVENTS_FIELD_NUMBER: _ClassVar[int]
    EXPIRY_FIELD_NUMBER: _ClassVar[int]
    FELL_BEHIND_FIELD_NUMBER: _ClassVar[int]
    INCOMPLETE_FIELD_NUMBER: _ClassVar[int]
    MEMBER_COUNT_FIELD_NUMBER: _ClassVar[int]
    REACHABLE_COUNT_FIELD_NUMBER: _ClassVar[int]
    STARTS_OVER_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    clock_ms: int
    current: bool
    cut_off: bool
    events: _containers.RepeatedCompositeFieldContainer[WatchResponse.Event]
    expiry: bool
    fell_behind: bool
    incomplete: Incomplete
    member_count: int
    reachable_count: int
    starts_over: bool
    token: str
    def __init__(self, events: _Optional[_Iterable[_Union[WatchResponse.Event, _Mapping]]] = ..., token: _Optional[str] = ..., fell_behind: bool = ..., current: bool = ..., starts_over: bool = ..., cut_off: bool = ..., reachable_count: _Optional[int] = ..., member_count: _Optional[int] = ..., expiry: bool = ..., clock_ms: _Optional[int] = ..., incomplete: _Optional[_Union[Incomplete, _Mapping]] = ...) -> None: ...

class Level(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class OperationKind(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class ListDetail(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
