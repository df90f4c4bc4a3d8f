from . import kv_pb2 as _kv_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor
EDGE_STATE_AGREES: EdgeState
EDGE_STATE_AWAY: EdgeState
EDGE_STATE_BEHIND: EdgeState
EDGE_STATE_HELD_UP: EdgeState
EDGE_STATE_STOPPED: EdgeState
EDGE_STATE_UNCHECKED: EdgeState
EDGE_STATE_UNSPECIFIED: EdgeState
HOST_STATE_AWAY: HostState
HOST_STATE_BEHIND: HostState
HOST_STATE_REFUSES: HostState
HOST_STATE_RUNS: HostState
HOST_STATE_SILENT: HostState
HOST_STATE_UNREPORTED: HostState
HOST_STATE_UNSPECIFIED: HostState
MEMBER_PHASE_OLD: MemberPhase
MEMBER_PHASE_READY: MemberPhase
MEMBER_PHASE_RECOVERING: MemberPhase
MEMBER_PHASE_STALE: MemberPhase
MEMBER_PHASE_TRANSFERRING: MemberPhase
MEMBER_PHASE_UNSPECIFIED: MemberPhase
MEMBER_ROLE_JOINING: MemberRole
MEMBER_ROLE_NON_VOTER: MemberRole
MEMBER_ROLE_OUTSIDE: MemberRole
MEMBER_ROLE_UNSPECIFIED: MemberRole
MEMBER_ROLE_VOTER: MemberRole
MIRROR_PHASE_CATCHING_UP: MirrorPhase
MIRROR_PHASE_CONNECTING: MirrorPhase
MIRROR_PHASE_FOLLOWING: MirrorPhase
MIRROR_PHASE_STOPPED: MirrorPhase
MIRROR_PHASE_UNSPECIFIED: MirrorPhase
MIRROR_SIDE_EDGE: MirrorSide
MIRROR_SIDE_EDGE_ONLY: MirrorSide
MIRROR_SIDE_HUB: MirrorSide
MIRROR_SIDE_UNSPECIFIED: MirrorSide
URGENCY_REMARK: Urgency
URGENCY_TASK: Urgency
URGENCY_UNSPECIFIED: Urgency

class AcceptLossRequest(_message.Message):
    __slots__ = ["loss_id"]
    LOSS_ID_FIELD_NUMBER: _ClassVar[int]
    loss_id: str
    def __init__(self, loss_id: _Optional[str] = ...) -> None: ...

class AcceptLossResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class BackupStatus(_message.Message):
    __slots__ = ["last_at_ms", "problem"]
    LAST_AT_MS_FIELD_NUMBER: _ClassVar[int]
    PROBLEM_FIELD_NUMBER: _ClassVar[int]
    last_at_ms: int
    problem: str
    def __init__(self, problem: _Optional[str] = ..., last_at_ms: _Optional[int] = ...) -> None: ...

class ChangeMembersRequest(_message.Message):
    __slots__ = ["add", "dry_run", "remove", "replace", "start_over"]
    class Add(_message.Message):
        __slots__ = ["endpoint", "non_voter"]
        ENDPOINT_FIELD_NUMBER: _ClassVar[int]
        NON_VOTER_FIELD_NUMBER: _ClassVar[int]
        endpoint: str
        non_voter: bool
        def __init__(self, endpoint: _Optional[str] = ..., non_voter: bool = ...) -> None: ...
    class Remove(_message.Message):
        __slots__ = ["force", "members"]
        FORCE_FIELD_NUMBER: _ClassVar[int]
        MEMBERS_FIELD_NUMBER: _ClassVar[int]
        force: bool
        members: _containers.RepeatedScalarFieldContainer[str]
        def __init__(self, members: _Optional[_Iterable[str]] = ..., force: bool = ...) -> None: ...
    class Replace(_message.Message):
        __slots__ = ["endpoint", "member"]
        ENDPOINT_FIELD_NUMBER: _ClassVar[int]
        MEMBER_FIELD_NUMBER: _ClassVar[int]
        endpoint: str
        member: str
        def __init__(self, member: _Optional[str] = ..., endpoint: _Optional[str] = ...) -> None: ...
    class StartOver(_message.Message):
        __slots__ = []
        def __init__(self) -> None: ...
    ADD_FIELD_NUMBER: _ClassVar[int]
    DRY_RUN_FIELD_NUMBER: _ClassVar[int]
    REMOVE_FIELD_NUMBER: _ClassVar[int]
    REPLACE_FIELD_NUMBER: _ClassVar[int]
    START_OVER_FIELD_NUMBER: _ClassVar[int]
    add: ChangeMembersRequest.Add
    dry_run: bool
    remove: ChangeMembersRequest.Remove
    replace: ChangeMembersRequest.Replace
    start_over: ChangeMembersRequest.StartOver
    def __init__(self, add: _Optional[_Union[ChangeMembersRequest.Add, _Mapping]] = ..., remove: _Optional[_Union[ChangeMembersRequest.Remove, _Mapping]] = ..., replace: _Optional[_Union[ChangeMembersRequest.Replace, _Mapping]] = ..., start_over: _Optional[_Union[ChangeMembersRequest.StartOver, _Mapping]] = ..., dry_run: bool = ...) -> None: ...

class ChangeMembersResponse(_message.Message):
    __slots__ = ["after", "before", "data_bytes", "endangered_key_count", "epoch", "forced", "key_count"]
    class Seat(_message.Message):
        __slots__ = ["endpoint", "name", "node_id", "ready", "role"]
        ENDPOINT_FIELD_NUMBER: _ClassVar[int]
        NAME_FIELD_NUMBER: _ClassVar[int]
        NODE_ID_FIELD_NUMBER: _ClassVar[int]
        READY_FIELD_NUMBER: _ClassVar[int]
        ROLE_FIELD_NUMBER: _ClassVar[int]
        endpoint: str
        name: str
        node_id: int
        ready: bool
        role: MemberRole
        def __init__(self, name: _Optional[str] = ..., endpoint: _Optional[str] = ..., node_id: _Optional[int] = ..., role: _Optional[_Union[MemberRole, str]] = ..., ready: bool = ...) -> None: ...
    AFTER_FIELD_NUMBER: _ClassVar[int]
    BEFORE_FIELD_NUMBER: _ClassVar[int]
    DATA_BYTES_FIELD_NUMBER: _ClassVar[int]
    ENDANGERED_KEY_COUNT_FIELD_NUMBER: _ClassVar[int]
    EPOCH_FIELD_NUMBER: _ClassVar[int]
    FORCED_FIELD_NUMBER: _ClassVar[int]
    KEY_COUNT_FIELD_NUMBER: _ClassVar[int]
    after: _containers.RepeatedCompositeFieldContainer[ChangeMembersResponse.Seat]
    before: _containers.RepeatedCompositeFieldContainer[ChangeMembersResponse.Seat]
    data_bytes: int
    endangered_key_count: int
    epoch: int
    forced: bool
    key_count: int
    def __init__(self, before: _Optional[_Iterable[_Union[ChangeMembersResponse.Seat, _Mapping]]] = ..., after: _Optional[_Iterable[_Union[ChangeMembersResponse.Seat, _Mapping]]] = ..., epoch: _Optional[int] = ..., forced: bool = ..., key_count: _Optional[int] = ..., data_bytes: _Optional[int] = ..., endangered_key_count: _Optional[int] = ...) -> None: ...

class CheckInRequest(_message.Message):
    __slots__ = ["agrees", "leaves", "name", "problem", "report"]
    AGREES_FIELD_NUMBER: _ClassVar[int]
    LEAVES_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    PROBLEM_FIELD_NUMBER: _ClassVar[int]
    REPORT_FIELD_NUMBER: _ClassVar[int]
    agrees: bool
    leaves: bool
    name: str
    problem: str
    report: EdgeReport
    def __init__(self, name: _Optional[str] = ..., agrees: bool = ..., problem: _Optional[str] = ..., report: _Optional[_Union[EdgeReport, _Mapping]] = ..., leaves: bool = ...) -> None: ...

class CheckInResponse(_message.Message):
    __slots__ = ["authority", "certificate", "knows_reports", "orders"]
    AUTHORITY_FIELD_NUMBER: _ClassVar[int]
    CERTIFICATE_FIELD_NUMBER: _ClassVar[int]
    KNOWS_REPORTS_FIELD_NUMBER: _ClassVar[int]
    ORDERS_FIELD_NUMBER: _ClassVar[int]
    authority: str
    certificate: str
    knows_reports: bool
    orders: _containers.RepeatedCompositeFieldContainer[MirrorOrder]
    def __init__(self, knows_reports: bool = ..., orders: _Optional[_Iterable[_Union[MirrorOrder, _Mapping]]] = ..., certificate: _Optional[str] = ..., authority: _Optional[str] = ...) -> None: ...

class CollectionStatus(_message.Message):
    __slots__ = ["discarded_key_count", "floor_ms", "grace_ms", "holders", "unconfirmed_file", "waiting_bytes", "waiting_key_count"]
    class Holder(_message.Message):
        __slots__ = ["away_ms", "name"]
        AWAY_MS_FIELD_NUMBER: _ClassVar[int]
        NAME_FIELD_NUMBER: _ClassVar[int]
        away_ms: int
        name: str
        def __init__(self, name: _Optional[str] = ..., away_ms: _Optional[int] = ...) -> None: ...
    DISCARDED_KEY_COUNT_FIELD_NUMBER: _ClassVar[int]
    FLOOR_MS_FIELD_NUMBER: _ClassVar[int]
    GRACE_MS_FIELD_NUMBER: _ClassVar[int]
    HOLDERS_FIELD_NUMBER: _ClassVar[int]
    UNCONFIRMED_FILE_FIELD_NUMBER: _ClassVar[int]
    WAITING_BYTES_FIELD_NUMBER: _ClassVar[int]
    WAITING_KEY_COUNT_FIELD_NUMBER: _ClassVar[int]
    discarded_key_count: int
    floor_ms: int
    grace_ms: int
    holders: _containers.RepeatedCompositeFieldContainer[CollectionStatus.Holder]
    unconfirmed_file: str
    waiting_bytes: int
    waiting_key_count: int
    def __init__(self, floor_ms: _Optional[int] = ..., waiting_key_count: _Optional[int] = ..., waiting_bytes: _Optional[int] = ..., holders: _Optional[_Iterable[_Union[CollectionStatus.Holder, _Mapping]]] = ..., grace_ms: _Optional[int] = ..., discarded_key_count: _Optional[int] = ..., unconfirmed_file: _Optional[str] = ...) -> None: ...

class CompareMirrorRequest(_message.Message):
    __slots__ = ["prefix"]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    prefix: bytes
    def __init__(self, prefix: _Optional[bytes] = ...) -> None: ...

class CompareMirrorResponse(_message.Message):
    __slots__ = ["edge", "hub"]
    EDGE_FIELD_NUMBER: _ClassVar[int]
    HUB_FIELD_NUMBER: _ClassVar[int]
    edge: _kv_pb2.RangeDigest
    hub: _kv_pb2.RangeDigest
    def __init__(self, edge: _Optional[_Union[_kv_pb2.RangeDigest, _Mapping]] = ..., hub: _Optional[_Union[_kv_pb2.RangeDigest, _Mapping]] = ...) -> None: ...

class Condition(_message.Message):
    __slots__ = ["bars", "kind", "member", "since_ms", "text", "urgency"]
    BARS_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    MEMBER_FIELD_NUMBER: _ClassVar[int]
    SINCE_MS_FIELD_NUMBER: _ClassVar[int]
    TEXT_FIELD_NUMBER: _ClassVar[int]
    URGENCY_FIELD_NUMBER: _ClassVar[int]
    bars: _containers.RepeatedScalarFieldContainer[str]
    kind: str
    member: str
    since_ms: int
    text: str
    urgency: Urgency
    def __init__(self, kind: _Optional[str] = ..., member: _Optional[str] = ..., text: _Optional[str] = ..., since_ms: _Optional[int] = ..., urgency: _Optional[_Union[Urgency, str]] = ..., bars: _Optional[_Iterable[str]] = ...) -> None: ...

class Conditions(_message.Message):
    __slots__ = ["items", "ready"]
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    READY_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[Condition]
    ready: bool
    def __init__(self, ready: bool = ..., items: _Optional[_Iterable[_Union[Condition, _Mapping]]] = ...) -> None: ...

class EdgeReport(_message.Message):
    __slots__ = ["actor", "authority_key_ids", "certificate_expires_at_ms", "certificate_key_id", "clock_ms", "damaged_key_count", "disk_free_bytes", "disk_is_nearly_full", "folders", "has_more_folders", "interval_ms", "issuer_key_id", "mirrors", "node_certificate_expires_at_ms", "node_id", "program_version", "ungranted_prefixes"]
    ACTOR_FIELD_NUMBER: _ClassVar[int]
    AUTHORITY_KEY_IDS_FIELD_NUMBER: _ClassVar[int]
    CERTIFICATE_EXPIRES_AT_MS_FIELD_NUMBER: _ClassVar[int]
    CERTIFICATE_KEY_ID_FIELD_NUMBER: _ClassVar[int]
    CLOCK_MS_FIELD_NUMBER: _ClassVar[int]
    DAMAGED_KEY_COUNT_FIELD_NUMBER: _ClassVar[int]
    DISK_FREE_BYTES_FIELD_NUMBER: _ClassVar[int]
    DISK_IS_NEARLY_FULL_FIELD_NUMBER: _ClassVar[int]
    FOLDERS_FIELD_NUMBER: _ClassVar[int]
    HAS_MORE_FOLDERS_FIELD_NUMBER: _ClassVar[int]
    INTERVAL_MS_FIELD_NUMBER: _ClassVar[int]
    ISSUER_KEY_ID_FIELD_NUMBER: _ClassVar[int]
    MIRRORS_FIELD_NUMBER: _ClassVar[int]
    NODE_CERTIFICATE_EXPIRES_AT_MS_FIELD_NUMBER: _ClassVar[int]
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    PROGRAM_VERSION_FIELD_NUMBER: _ClassVar[int]
    UNGRANTED_PREFIXES_FIELD_NUMBER: _ClassVar[int]
    actor: int
    authority_key_ids: _containers.RepeatedScalarFieldContainer[str]
    certificate_expires_at_ms: int
    certificate_key_id: str
    clock_ms: int
    damaged_key_count: int
    disk_free_bytes: int
    disk_is_nearly_full: bool
    folders: _containers.RepeatedCompositeFieldContainer[FolderHost]
    has_more_folders: bool
    interval_ms: int
    issuer_key_id: str
    mirrors: _containers.RepeatedCompositeFieldContainer[MirrorStatus]
    node_certificate_expires_at_ms: int
    node_id: int
    program_version: str
    ungranted_prefixes: _containers.RepeatedScalarFieldContainer[bytes]
    def __init__(self, program_version: _Optional[str] = ..., node_id: _Optional[int] = ..., actor: _Optional[int] = ..., interval_ms: _Optional[int] = ..., mirrors: _Optional[_Iterable[_Union[MirrorStatus, _Mapping]]] = ..., disk_free_bytes: _Optional[int] = ..., disk_is_nearly_full: bool = ..., damaged_key_count: _Optional[int] = ..., clock_ms: _Optional[int] = ..., certificate_expires_at_ms: _Optional[int] = ..., certificate_key_id: _Optional[str] = ..., authority_key_ids: _Optional[_Iterable[str]] = ..., issuer_key_id: _Optional[str] = ..., node_certificate_expires_at_ms: _Optional[int] = ..., ungranted_prefixes: _Optional[_Iterable[bytes]] = ..., folders: _Optional[_Iterable[_Union[FolderHost, _Mapping]]] = ..., has_more_folders: bool = ...) -> None: ...

class EdgeStatus(_message.Message):
    __slots__ = ["agrees", "awaited", "certificate_expires_at_ms", "clock_error_ms", "connected", "name", "problem", "report", "seen_at_ms", "state"]
    AGREES_FIELD_NUMBER: _ClassVar[int]
    AWAITED_FIELD_NUMBER: _ClassVar[int]
    CERTIFICATE_EXPIRES_AT_MS_FIELD_NUMBER: _ClassVar[int]
    CLOCK_ERROR_MS_FIELD_NUMBER: _ClassVar[int]
    CONNECTED_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    PROBLEM_FIELD_NUMBER: _ClassVar[int]
    REPORT_FIELD_NUMBER: _ClassVar[int]
    SEEN_AT_MS_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    agrees: bool
    awaited: bool
    certificate_expires_at_ms: int
    clock_error_ms: int
    connected: bool
    name: str
    problem: str
    report: EdgeReport
    seen_at_ms: int
    state: EdgeState
    def __init__(self, name: _Optional[str] = ..., connected: bool = ..., seen_at_ms: _Optional[int] = ..., agrees: bool = ..., problem: _Optional[str] = ..., report: _Optional[_Union[EdgeReport, _Mapping]] = ..., state: _Optional[_Union[EdgeState, str]] = ..., clock_error_ms: _Optional[int] = ..., certificate_expires_at_ms: _Optional[int] = ..., awaited: bool = ...) -> None: ...

class EpochStatus(_message.Message):
    __slots__ = ["cluster_id", "leader", "number", "phase", "problems", "ready_voter_count", "remarks", "role", "voter_count"]
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    LEADER_FIELD_NUMBER: _ClassVar[int]
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    PHASE_FIELD_NUMBER: _ClassVar[int]
    PROBLEMS_FIELD_NUMBER: _ClassVar[int]
    READY_VOTER_COUNT_FIELD_NUMBER: _ClassVar[int]
    REMARKS_FIELD_NUMBER: _ClassVar[int]
    ROLE_FIELD_NUMBER: _ClassVar[int]
    VOTER_COUNT_FIELD_NUMBER: _ClassVar[int]
    cluster_id: int
    leader: str
    number: int
    phase: MemberPhase
    problems: _containers.RepeatedScalarFieldContainer[str]
    ready_voter_count: int
    remarks: _containers.RepeatedScalarFieldContainer[str]
    role: MemberRole
    voter_count: int
    def __init__(self, number: _Optional[int] = ..., cluster_id: _Optional[int] = ..., voter_count: _Optional[int] = ..., ready_voter_count: _Optional[int] = ..., role: _Optional[_Union[MemberRole, str]] = ..., phase: _Optional[_Union[MemberPhase, str]] = ..., problems: _Optional[_Iterable[str]] = ..., leader: _Optional[str] = ..., remarks: _Optional[_Iterable[str]] = ...) -> None: ...

class ExplainRequest(_message.Message):
    __slots__ = ["key"]
    KEY_FIELD_NUMBER: _ClassVar[int]
    key: bytes
    def __init__(self, key: _Optional[bytes] = ...) -> None: ...

class ExplainResponse(_message.Message):
    __slots__ = ["copies"]
    COPIES_FIELD_NUMBER: _ClassVar[int]
    copies: _containers.RepeatedCompositeFieldContainer[KeyCopy]
    def __init__(self, copies: _Optional[_Iterable[_Union[KeyCopy, _Mapping]]] = ...) -> None: ...

class FailOverRequest(_message.Message):
    __slots__ = ["successor"]
    SUCCESSOR_FIELD_NUMBER: _ClassVar[int]
    successor: str
    def __init__(self, successor: _Optional[str] = ...) -> None: ...

class FailOverResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class Fault(_message.Message):
    __slots__ = ["key", "version"]
    KEY_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    key: bytes
    version: _kv_pb2.Version
    def __init__(self, key: _Optional[bytes] = ..., version: _Optional[_Union[_kv_pb2.Version, _Mapping]] = ...) -> None: ...

class FetchSnapshotRequest(_message.Message):
    __slots__ = ["begin", "end", "read"]
    class Begin(_message.Message):
        __slots__ = ["force"]
        FORCE_FIELD_NUMBER: _ClassVar[int]
        force: bool
        def __init__(self, force: bool = ...) -> None: ...
    class End(_message.Message):
        __slots__ = []
        def __init__(self) -> None: ...
    class Read(_message.Message):
        __slots__ = ["offset", "segment_number"]
        OFFSET_FIELD_NUMBER: _ClassVar[int]
        SEGMENT_NUMBER_FIELD_NUMBER: _ClassVar[int]
        offset: int
        segment_number: int
        def __init__(self, segment_number: _Optional[int] = ..., offset: _Optional[int] = ...) -> None: ...
    BEGIN_FIELD_NUMBER: _ClassVar[int]
    END_FIELD_NUMBER: _ClassVar[int]
    READ_FIELD_NUMBER: _ClassVar[int]
    begin: FetchSnapshotRequest.Begin
    end: FetchSnapshotRequest.End
    read: FetchSnapshotRequest.Read
    def __init__(self, begin: _Optional[_Union[FetchSnapshotRequest.Begin, _Mapping]] = ..., read: _Optional[_Union[FetchSnapshotRequest.Read, _Mapping]] = ..., end: _Optional[_Union[FetchSnapshotRequest.End, _Mapping]] = ...) -> None: ...

class FetchSnapshotResponse(_message.Message):
    __slots__ = ["chunk", "plan"]
    class Chunk(_message.Message):
        __slots__ = ["content", "offset"]
        CONTENT_FIELD_NUMBER: _ClassVar[int]
        OFFSET_FIELD_NUMBER: _ClassVar[int]
        content: bytes
        offset: int
        def __init__(self, offset: _Optional[int] = ..., content: _Optional[bytes] = ...) -> None: ...
    CHUNK_FIELD_NUMBER: _ClassVar[int]
    PLAN_FIELD_NUMBER: _ClassVar[int]
    chunk: FetchSnapshotResponse.Chunk
    plan: SnapshotPlan
    def __init__(self, plan: _Optional[_Union[SnapshotPlan, _Mapping]] = ..., chunk: _Optional[_Union[FetchSnapshotResponse.Chunk, _Mapping]] = ...) -> None: ...

class FolderHost(_message.Message):
    __slots__ = ["awaited", "key", "name", "program_version", "report", "state"]
    AWAITED_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    PROGRAM_VERSION_FIELD_NUMBER: _ClassVar[int]
    REPORT_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    awaited: bool
    key: bytes
    name: str
    program_version: str
    report: FolderReport
    state: HostState
    def __init__(self, name: _Optional[str] = ..., report: _Optional[_Union[FolderReport, _Mapping]] = ..., state: _Optional[_Union[HostState, str]] = ..., awaited: bool = ..., program_version: _Optional[str] = ..., key: _Optional[bytes] = ...) -> None: ...

class FolderReport(_message.Message):
    __slots__ = ["directory", "error", "host", "is_first", "is_last", "number", "output", "prefix", "refused_number", "refused_version", "run", "version", "warning"]
    DIRECTORY_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    HOST_FIELD_NUMBER: _ClassVar[int]
    IS_FIRST_FIELD_NUMBER: _ClassVar[int]
    IS_LAST_FIELD_NUMBER: _ClassVar[int]
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    OUTPUT_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    REFUSED_NUMBER_FIELD_NUMBER: _ClassVar[int]
    REFUSED_VERSION_FIELD_NUMBER: _ClassVar[int]
    RUN_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    WARNING_FIELD_NUMBER: _ClassVar[int]
    directory: str
    error: str
    host: str
    is_first: bool
    is_last: bool
    number: int
    output: str
    prefix: bytes
    refused_number: int
    refused_version: str
    run: int
    version: str
    warning: str
    def __init__(self, prefix: _Optional[bytes] = ..., host: _Optional[str] = ..., directory: _Optional[str] = ..., number: _Optional[int] = ..., version: _Optional[str] = ..., refused_number: _Optional[int] = ..., refused_version: _Optional[str] = ..., error: _Optional[str] = ..., output: _Optional[str] = ..., warning: _Optional[str] = ..., is_last: bool = ..., run: _Optional[int] = ..., is_first: bool = ...) -> None: ...

class KeyCopy(_message.Message):
    __slots__ = ["deleted", "endpoint", "error", "expires_at_ms", "name", "version", "votes", "writer"]
    DELETED_FIELD_NUMBER: _ClassVar[int]
    ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    EXPIRES_AT_MS_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    VOTES_FIELD_NUMBER: _ClassVar[int]
    WRITER_FIELD_NUMBER: _ClassVar[int]
    deleted: bool
    endpoint: str
    error: str
    expires_at_ms: int
    name: str
    version: _kv_pb2.Version
    votes: bool
    writer: str
    def __init__(self, name: _Optional[str] = ..., endpoint: _Optional[str] = ..., error: _Optional[str] = ..., version: _Optional[_Union[_kv_pb2.Version, _Mapping]] = ..., deleted: bool = ..., expires_at_ms: _Optional[int] = ..., writer: _Optional[str] = ..., votes: bool = ...) -> None: ...

class ListEdgesRequest(_message.Message):
    __slots__ = ["roll_call"]
    ROLL_CALL_FIELD_NUMBER: _ClassVar[int]
    roll_call: bool
    def __init__(self, roll_call: bool = ...) -> None: ...

class ListEdgesResponse(_message.Message):
    __slots__ = ["clock_ms", "edges"]
    CLOCK_MS_FIELD_NUMBER: _ClassVar[int]
    EDGES_FIELD_NUMBER: _ClassVar[int]
    clock_ms: int
    edges: _containers.RepeatedCompositeFieldContainer[EdgeStatus]
    def __init__(self, edges: _Optional[_Iterable[_Union[EdgeStatus, _Mapping]]] = ..., clock_ms: _Optional[int] = ...) -> None: ...

class ListRolloutsRequest(_message.Message):
    __slots__ = ["prefix"]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    prefix: bytes
    def __init__(self, prefix: _Optional[bytes] = ...) -> None: ...

class ListRolloutsResponse(_message.Message):
    __slots__ = ["rollouts"]
    ROLLOUTS_FIELD_NUMBER: _ClassVar[int]
    rollouts: _containers.RepeatedCompositeFieldContainer[Rollout]
    def __init__(self, rollouts: _Optional[_Iterable[_Union[Rollout, _Mapping]]] = ...) -> None: ...

class Member(_message.Message):
    __slots__ = ["clock_ahead_ms", "cluster_name", "endpoint", "error", "held_back_record_count", "held_back_until_ms", "key_count", "last_seen_ms_ago", "member_name", "name", "node_id", "phase", "reachable", "role", "root", "self"]
    CLOCK_AHEAD_MS_FIELD_NUMBER: _ClassVar[int]
    CLUSTER_NAME_FIELD_NUMBER: _ClassVar[int]
    ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    HELD_BACK_RECORD_COUNT_FIELD_NUMBER: _ClassVar[int]
    HELD_BACK_UNTIL_MS_FIELD_NUMBER: _ClassVar[int]
    KEY_COUNT_FIELD_NUMBER: _ClassVar[int]
    LAST_SEEN_MS_AGO_FIELD_NUMBER: _ClassVar[int]
    MEMBER_NAME_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    PHASE_FIELD_NUMBER: _ClassVar[int]
    REACHABLE_FIELD_NUMBER: _ClassVar[int]
    ROLE_FIELD_NUMBER: _ClassVar[int]
    ROOT_FIELD_NUMBER: _ClassVar[int]
    SELF_FIELD_NUMBER: _ClassVar[int]
    clock_ahead_ms: int
    cluster_name: str
    endpoint: str
    error: str
    held_back_record_count: int
    held_back_until_ms: int
    key_count: int
    last_seen_ms_ago: int
    member_name: str
    name: str
    node_id: int
    phase: MemberPhase
    reachable: bool
    role: MemberRole
    root: bytes
    self: bool
    def __init__(this, name: _Optional[str] = ..., endpoint: _Optional[str] = ..., node_id: _Optional[int] = ..., self: bool = ..., reachable: bool = ..., last_seen_ms_ago: _Optional[int] = ..., root: _Optional[bytes] = ..., key_count: _Optional[int] = ..., error: _Optional[str] = ..., cluster_name: _Optional[str] = ..., clock_ahead_ms: _Optional[int] = ..., held_back_record_count: _Optional[int] = ..., held_back_until_ms: _Optional[int] = ..., member_name: _Optional[str] = ..., role: _Optional[_Union[MemberRole, str]] = ..., phase: _Optional[_Union[MemberPhase, str]] = ...) -> None: ...

class MembersRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class MembersResponse(_message.Message):
    __slots__ = ["epoch", "members", "newcomers"]
    EPOCH_FIELD_NUMBER: _ClassVar[int]
    MEMBERS_FIELD_NUMBER: _ClassVar[int]
    NEWCOMERS_FIELD_NUMBER: _ClassVar[int]
    epoch: EpochStatus
    members: _containers.RepeatedCompositeFieldContainer[Member]
    newcomers: _containers.RepeatedCompositeFieldContainer[Newcomer]
    def __init__(self, members: _Optional[_Iterable[_Union[Member, _Mapping]]] = ..., newcomers: _Optional[_Iterable[_Union[Newcomer, _Mapping]]] = ..., epoch: _Optional[_Union[EpochStatus, _Mapping]] = ...) -> None: ...

class MemoryForecast(_message.Message):
    __slots__ = ["all_hot_bytes", "hot_share", "key_count", "keydir_bytes", "keydir_bytes_per_key", "memory_bytes", "run_bytes_per_key", "run_memory_bytes", "tree_bytes", "tree_bytes_per_key", "value_cache_bytes"]
    ALL_HOT_BYTES_FIELD_NUMBER: _ClassVar[int]
    HOT_SHARE_FIELD_NUMBER: _ClassVar[int]
    KEYDIR_BYTES_FIELD_NUMBER: _ClassVar[int]
    KEYDIR_BYTES_PER_KEY_FIELD_NUMBER: _ClassVar[int]
    KEY_COUNT_FIELD_NUMBER: _ClassVar[int]
    MEMORY_BYTES_FIELD_NUMBER: _ClassVar[int]
    RUN_BYTES_PER_KEY_FIELD_NUMBER: _ClassVar[int]
    RUN_MEMORY_BYTES_FIELD_NUMBER: _ClassVar[int]
    TREE_BYTES_FIELD_NUMBER: _ClassVar[int]
    TREE_BYTES_PER_KEY_FIELD_NUMBER: _ClassVar[int]
    VALUE_CACHE_BYTES_FIELD_NUMBER: _ClassVar[int]
    all_hot_bytes: int
    hot_share: float
    key_count: int
    keydir_bytes: int
    keydir_bytes_per_key: float
    memory_bytes: int
    run_bytes_per_key: float
    run_memory_bytes: int
    tree_bytes: int
    tree_bytes_per_key: float
    value_cache_bytes: int
    def __init__(self, key_count: _Optional[int] = ..., keydir_bytes_per_key: _Optional[float] = ..., run_bytes_per_key: _Optional[float] = ..., tree_bytes_per_key: _Optional[float] = ..., keydir_bytes: _Optional[int] = ..., run_memory_bytes: _Optional[int] = ..., tree_bytes: _Optional[int] = ..., value_cache_bytes: _Optional[int] = ..., all_hot_bytes: _Optional[int] = ..., hot_share: _Optional[float] = ..., memory_bytes: _Optional[int] = ...) -> None: ...

class MirrorOrder(_message.Message):
    __slots__ = ["asks_first", "generation_count", "generation_tag", "prefix", "side", "stop_id"]
    ASKS_FIRST_FIELD_NUMBER: _ClassVar[int]
    GENERATION_COUNT_FIELD_NUMBER: _ClassVar[int]
    GENERATION_TAG_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    SIDE_FIELD_NUMBER: _ClassVar[int]
    STOP_ID_FIELD_NUMBER: _ClassVar[int]
    asks_first: bool
    generation_count: int
    generation_tag: int
    prefix: bytes
    side: MirrorSide
    stop_id: int
    def __init__(self, prefix: _Optional[bytes] = ..., stop_id: _Optional[int] = ..., generation_count: _Optional[int] = ..., generation_tag: _Optional[int] = ..., side: _Optional[_Union[MirrorSide, str]] = ..., asks_first: bool = ...) -> None: ...

class MirrorStatus(_message.Message):
    __slots__ = ["agreed_at_ms", "can_ask", "confirmed_at_ms", "conflict_count", "conflicts", "copied_key_count", "doomed_key_count", "expired_key_count", "has_more_waiting", "keeps", "keeps_undoing", "phase", "prefix", "problem", "root", "stop_id", "undone_key_count", "uploads", "waiting_key_count", "waiting_since_ms"]
    AGREED_AT_MS_FIELD_NUMBER: _ClassVar[int]
    CAN_ASK_FIELD_NUMBER: _ClassVar[int]
    CONFIRMED_AT_MS_FIELD_NUMBER: _ClassVar[int]
    CONFLICTS_FIELD_NUMBER: _ClassVar[int]
    CONFLICT_COUNT_FIELD_NUMBER: _ClassVar[int]
    COPIED_KEY_COUNT_FIELD_NUMBER: _ClassVar[int]
    DOOMED_KEY_COUNT_FIELD_NUMBER: _ClassVar[int]
    EXPIRED_KEY_COUNT_FIELD_NUMBER: _ClassVar[int]
    HAS_MORE_WAITING_FIELD_NUMBER: _ClassVar[int]
    KEEPS_FIELD_NUMBER: _ClassVar[int]
    KEEPS_UNDOING_FIELD_NUMBER: _ClassVar[int]
    PHASE_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    PROBLEM_FIELD_NUMBER: _ClassVar[int]
    ROOT_FIELD_NUMBER: _ClassVar[int]
    STOP_ID_FIELD_NUMBER: _ClassVar[int]
    UNDONE_KEY_COUNT_FIELD_NUMBER: _ClassVar[int]
    UPLOADS_FIELD_NUMBER: _ClassVar[int]
    WAITING_KEY_COUNT_FIELD_NUMBER: _ClassVar[int]
    WAITING_SINCE_MS_FIELD_NUMBER: _ClassVar[int]
    agreed_at_ms: int
    can_ask: bool
    confirmed_at_ms: int
    conflict_count: int
    conflicts: _containers.RepeatedScalarFieldContainer[bytes]
    copied_key_count: int
    doomed_key_count: int
    expired_key_count: int
    has_more_waiting: bool
    keeps: bool
    keeps_undoing: bool
    phase: MirrorPhase
    prefix: bytes
    problem: str
    root: bytes
    stop_id: int
    undone_key_count: int
    uploads: bool
    waiting_key_count: int
    waiting_since_ms: int
    def __init__(self, prefix: _Optional[bytes] = ..., uploads: bool = ..., phase: _Optional[_Union[MirrorPhase, str]] = ..., problem: _Optional[str] = ..., waiting_key_count: _Optional[int] = ..., waiting_since_ms: _Optional[int] = ..., agreed_at_ms: _Optional[int] = ..., copied_key_count: _Optional[int] = ..., undone_key_count: _Optional[int] = ..., keeps: bool = ..., root: _Optional[bytes] = ..., confirmed_at_ms: _Optional[int] = ..., stop_id: _Optional[int] = ..., conflict_count: _Optional[int] = ..., expired_key_count: _Optional[int] = ..., has_more_waiting: bool = ..., can_ask: bool = ..., conflicts: _Optional[_Iterable[bytes]] = ..., doomed_key_count: _Optional[int] = ..., keeps_undoing: bool = ...) -> None: ...

class Newcomer(_message.Message):
    __slots__ = ["endpoint", "name", "node_id"]
    ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    endpoint: str
    name: str
    node_id: int
    def __init__(self, name: _Optional[str] = ..., endpoint: _Optional[str] = ..., node_id: _Optional[int] = ...) -> None: ...

class ProveRequest(_message.Message):
    __slots__ = ["key"]
    KEY_FIELD_NUMBER: _ClassVar[int]
    key: bytes
    def __init__(self, key: _Optional[bytes] = ...) -> None: ...

class ProveResponse(_message.Message):
    __slots__ = ["end", "root", "siblings"]
    class Leaf(_message.Message):
        __slots__ = ["expires_at_ms", "key_id", "value_digest", "version"]
        EXPIRES_AT_MS_FIELD_NUMBER: _ClassVar[int]
        KEY_ID_FIELD_NUMBER: _ClassVar[int]
        VALUE_DIGEST_FIELD_NUMBER: _ClassVar[int]
        VERSION_FIELD_NUMBER: _ClassVar[int]
        expires_at_ms: int
        key_id: bytes
        value_digest: bytes
        version: _kv_pb2.Version
        def __init__(self, key_id: _Optional[bytes] = ..., version: _Optional[_Union[_kv_pb2.Version, _Mapping]] = ..., expires_at_ms: _Optional[int] = ..., value_digest: _Optional[bytes] = ...) -> None: ...
    END_FIELD_NUMBER: _ClassVar[int]
    ROOT_FIELD_NUMBER: _ClassVar[int]
    SIBLINGS_FIELD_NUMBER: _ClassVar[int]
    end: ProveResponse.Leaf
    root: bytes
    siblings: _containers.RepeatedScalarFieldContainer[bytes]
    def __init__(self, root: _Optional[bytes] = ..., siblings: _Optional[_Iterable[bytes]] = ..., end: _Optional[_Union[ProveResponse.Leaf, _Mapping]] = ...) -> None: ...

class PushStats(_message.Message):
    __slots__ = ["dropped_record_count", "pushed_record_count", "received_record_count"]
    DROPPED_RECORD_COUNT_FIELD_NUMBER: _ClassVar[int]
    PUSHED_RECORD_COUNT_FIELD_NUMBER: _ClassVar[int]
    RECEIVED_RECORD_COUNT_FIELD_NUMBER: _ClassVar[int]
    dropped_record_count: int
    pushed_record_count: int
    received_record_count: int
    def __init__(self, pushed_record_count: _Optional[int] = ..., dropped_record_count: _Optional[int] = ..., received_record_count: _Optional[int] = ...) -> None: ...

class RedisGroupNode(_message.Message):
    __slots__ = ["endpoint", "is_active", "is_fit", "is_self", "is_silent", "name"]
    ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    IS_ACTIVE_FIELD_NUMBER: _ClassVar[int]
    IS_FIT_FIELD_NUMBER: _ClassVar[int]
    IS_SELF_FIELD_NUMBER: _ClassVar[int]
    IS_SILENT_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    endpoint: bytes
    is_active: bool
    is_fit: bool
    is_self: bool
    is_silent: bool
    name: bytes
    def __init__(self, name: _Optional[bytes] = ..., endpoint: _Optional[bytes] = ..., is_self: bool = ..., is_active: bool = ..., is_silent: bool = ..., is_fit: bool = ...) -> None: ...

class RedisNotice(_message.Message):
    __slots__ = ["age_ms", "count", "text"]
    AGE_MS_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    TEXT_FIELD_NUMBER: _ClassVar[int]
    age_ms: int
    count: int
    text: bytes
    def __init__(self, text: _Optional[bytes] = ..., count: _Optional[int] = ..., age_ms: _Optional[int] = ...) -> None: ...

class RedisStatus(_message.Message):
    __slots__ = ["command_count", "connection_count", "databases", "endpoint", "group", "group_nodes", "keys", "notices", "plain_endpoint", "problems", "writes_lists"]
    COMMAND_COUNT_FIELD_NUMBER: _ClassVar[int]
    CONNECTION_COUNT_FIELD_NUMBER: _ClassVar[int]
    DATABASES_FIELD_NUMBER: _ClassVar[int]
    ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    GROUP_NODES_FIELD_NUMBER: _ClassVar[int]
    KEYS_FIELD_NUMBER: _ClassVar[int]
    NOTICES_FIELD_NUMBER: _ClassVar[int]
    PLAIN_ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    PROBLEMS_FIELD_NUMBER: _ClassVar[int]
    WRITES_LISTS_FIELD_NUMBER: _ClassVar[int]
    command_count: int
    connection_count: int
    databases: bytes
    endpoint: str
    group: str
    group_nodes: _containers.RepeatedCompositeFieldContainer[RedisGroupNode]
    keys: bytes
    notices: _containers.RepeatedCompositeFieldContainer[RedisNotice]
    plain_endpoint: str
    problems: _containers.RepeatedScalarFieldContainer[bytes]
    writes_lists: bool
    def __init__(self, endpoint: _Optional[str] = ..., connection_count: _Optional[int] = ..., command_count: _Optional[int] = ..., problems: _Optional[_Iterable[bytes]] = ..., keys: _Optional[bytes] = ..., databases: _Optional[bytes] = ..., plain_endpoint: _Optional[str] = ..., writes_lists: bool = ..., notices: _Optional[_Iterable[_Union[RedisNotice, _Mapping]]] = ..., group: _Optional[str] = ..., group_nodes: _Optional[_Iterable[_Union[RedisGroupNode, _Mapping]]] = ...) -> None: ...

class RepairStats(_message.Message):
    __slots__ = ["failed_session_count", "held_back_record_count", "metadata_bytes", "pass_count", "received_record_bytes", "received_record_count", "round_trip_count", "sent_record_bytes", "sent_record_count", "session_count"]
    FAILED_SESSION_COUNT_FIELD_NUMBER: _ClassVar[int]
    HELD_BACK_RECORD_COUNT_FIELD_NUMBER: _ClassVar[int]
    METADATA_BYTES_FIELD_NUMBER: _ClassVar[int]
    PASS_COUNT_FIELD_NUMBER: _ClassVar[int]
    RECEIVED_RECORD_BYTES_FIELD_NUMBER: _ClassVar[int]
    RECEIVED_RECORD_COUNT_FIELD_NUMBER: _ClassVar[int]
    ROUND_TRIP_COUNT_FIELD_NUMBER: _ClassVar[int]
    SENT_RECORD_BYTES_FIELD_NUMBER: _ClassVar[int]
    SENT_RECORD_COUNT_FIELD_NUMBER: _ClassVar[int]
    SESSION_COUNT_FIELD_NUMBER: _ClassVar[int]
    failed_session_count: int
    held_back_record_count: int
    metadata_bytes: int
    pass_count: int
    received_record_bytes: int
    received_record_count: int
    round_trip_count: int
    sent_record_bytes: int
    sent_record_count: int
    session_count: int
    def __init__(self, session_count: _Optional[int] = ..., failed_session_count: _Optional[int] = ..., round_trip_count: _Optional[int] = ..., metadata_bytes: _Optional[int] = ..., received_record_count: _Optional[int] = ..., received_record_bytes: _Optional[int] = ..., sent_record_count: _Optional[int] = ..., sent_record_bytes: _Optional[int] = ..., held_back_record_count: _Optional[int] = ..., pass_count: _Optional[int] = ...) -> None: ...

class ReplicationStatus(_message.Message):
    __slots__ = ["catching_up", "fault_count", "faults", "marks_problem", "quorum_problem", "vote_problem", "watcher_count", "write_level"]
    CATCHING_UP_FIELD_NUMBER: _ClassVar[int]
    FAULTS_FIELD_NUMBER: _ClassVar[int]
    FAULT_COUNT_FIELD_NUMBER: _ClassVar[int]
    MARKS_PROBLEM_FIELD_NUMBER: _ClassVar[int]
    QUORUM_PROBLEM_FIELD_NUMBER: _ClassVar[int]
    VOTE_PROBLEM_FIELD_NUMBER: _ClassVar[int]
    WATCHER_COUNT_FIELD_NUMBER: _ClassVar[int]
    WRITE_LEVEL_FIELD_NUMBER: _ClassVar[int]
    catching_up: bool
    fault_count: int
    faults: _containers.RepeatedCompositeFieldContainer[Fault]
    marks_problem: str
    quorum_problem: str
    vote_problem: str
    watcher_count: int
    write_level: _kv_pb2.Level
    def __init__(self, write_level: _Optional[_Union[_kv_pb2.Level, str]] = ..., vote_problem: _Optional[str] = ..., quorum_problem: _Optional[str] = ..., marks_problem: _Optional[str] = ..., catching_up: bool = ..., fault_count: _Optional[int] = ..., faults: _Optional[_Iterable[_Union[Fault, _Mapping]]] = ..., watcher_count: _Optional[int] = ...) -> None: ...

class ReportFolderRequest(_message.Message):
    __slots__ = ["report"]
    REPORT_FIELD_NUMBER: _ClassVar[int]
    report: FolderReport
    def __init__(self, report: _Optional[_Union[FolderReport, _Mapping]] = ...) -> None: ...

class ReportFolderResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class RestoreStatus(_message.Message):
    __slots__ = ["deleted_key_count", "replaced_key_count", "snapshot_at_ms"]
    DELETED_KEY_COUNT_FIELD_NUMBER: _ClassVar[int]
    REPLACED_KEY_COUNT_FIELD_NUMBER: _ClassVar[int]
    SNAPSHOT_AT_MS_FIELD_NUMBER: _ClassVar[int]
    deleted_key_count: int
    replaced_key_count: int
    snapshot_at_ms: int
    def __init__(self, snapshot_at_ms: _Optional[int] = ..., deleted_key_count: _Optional[int] = ..., replaced_key_count: _Optional[int] = ...) -> None: ...

class ResumeMirrorRequest(_message.Message):
    __slots__ = ["asks_first", "keep_edge", "prefer_edge", "prefix"]
    ASKS_FIRST_FIELD_NUMBER: _ClassVar[int]
    KEEP_EDGE_FIELD_NUMBER: _ClassVar[int]
    PREFER_EDGE_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    asks_first: bool
    keep_edge: bool
    prefer_edge: bool
    prefix: bytes
    def __init__(self, prefix: _Optional[bytes] = ..., keep_edge: bool = ..., prefer_edge: bool = ..., asks_first: bool = ...) -> None: ...

class ResumeMirrorResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class Rollout(_message.Message):
    __slots__ = ["age_ms", "hosts", "prefix", "version"]
    AGE_MS_FIELD_NUMBER: _ClassVar[int]
    HOSTS_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    age_ms: int
    hosts: _containers.RepeatedCompositeFieldContainer[FolderHost]
    prefix: bytes
    version: str
    def __init__(self, prefix: _Optional[bytes] = ..., version: _Optional[str] = ..., age_ms: _Optional[int] = ..., hosts: _Optional[_Iterable[_Union[FolderHost, _Mapping]]] = ...) -> None: ...

class RootRequest(_message.Message):
    __slots__ = ["local_only", "voters_only"]
    LOCAL_ONLY_FIELD_NUMBER: _ClassVar[int]
    VOTERS_ONLY_FIELD_NUMBER: _ClassVar[int]
    local_only: bool
    voters_only: bool
    def __init__(self, local_only: bool = ..., voters_only: bool = ...) -> None: ...

class RootResponse(_message.Message):
    __slots__ = ["agreed_ms_ago", "bucket_count", "converged", "nodes", "settling_bucket_count", "token", "vote_problem", "writes_under_way"]
    class NodeRoot(_message.Message):
        __slots__ = ["endpoint", "error", "key_count", "name", "reachable", "root", "settling"]
        ENDPOINT_FIELD_NUMBER: _ClassVar[int]
        ERROR_FIELD_NUMBER: _ClassVar[int]
        KEY_COUNT_FIELD_NUMBER: _ClassVar[int]
        NAME_FIELD_NUMBER: _ClassVar[int]
        REACHABLE_FIELD_NUMBER: _ClassVar[int]
        ROOT_FIELD_NUMBER: _ClassVar[int]
        SETTLING_FIELD_NUMBER: _ClassVar[int]
        endpoint: str
        error: str
        key_count: int
        name: str
        reachable: bool
        root: bytes
        settling: bool
        def __init__(self, name: _Optional[str] = ..., endpoint: _Optional[str] = ..., root: _Optional[bytes] = ..., key_count: _Optional[int] = ..., reachable: bool = ..., error: _Optional[str] = ..., settling: bool = ...) -> None: ...
    AGREED_MS_AGO_FIELD_NUMBER: _ClassVar[int]
    BUCKET_COUNT_FIELD_NUMBER: _ClassVar[int]
    CONVERGED_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    SETTLING_BUCKET_COUNT_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    VOTE_PROBLEM_FIELD_NUMBER: _ClassVar[int]
    WRITES_UNDER_WAY_FIELD_NUMBER: _ClassVar[int]
    agreed_ms_ago: int
    bucket_count: int
    converged: bool
    nodes: _containers.RepeatedCompositeFieldContainer[RootResponse.NodeRoot]
    settling_bucket_count: int
    token: str
    vote_problem: str
    writes_under_way: bool
    def __init__(self, converged: bool = ..., nodes: _Optional[_Iterable[_Union[RootResponse.NodeRoot, _Mapping]]] = ..., settling_bucket_count: _Optional[int] = ..., bucket_count: _Optional[int] = ..., writes_under_way: bool = ..., agreed_ms_ago: _Optional[int] = ..., token: _Optional[str] = ..., vote_problem: _Optional[str] = ...) -> None: ...

class SaveSnapshotRequest(_message.Message):
    __slots__ = ["directory", "force"]
    DIRECTORY_FIELD_NUMBER: _ClassVar[int]
    FORCE_FIELD_NUMBER: _ClassVar[int]
    directory: str
    force: bool
    def __init__(self, directory: _Optional[str] = ..., force: bool = ...) -> None: ...

class SaveSnapshotResponse(_message.Message):
    __slots__ = ["host_name", "key_count", "lost_record_count", "node_name", "path", "root", "tombstone_count", "was_there"]
    HOST_NAME_FIELD_NUMBER: _ClassVar[int]
    KEY_COUNT_FIELD_NUMBER: _ClassVar[int]
    LOST_RECORD_COUNT_FIELD_NUMBER: _ClassVar[int]
    NODE_NAME_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    ROOT_FIELD_NUMBER: _ClassVar[int]
    TOMBSTONE_COUNT_FIELD_NUMBER: _ClassVar[int]
    WAS_THERE_FIELD_NUMBER: _ClassVar[int]
    host_name: str
    key_count: int
    lost_record_count: int
    node_name: str
    path: str
    root: bytes
    tombstone_count: int
    was_there: bool
    def __init__(self, path: _Optional[str] = ..., root: _Optional[bytes] = ..., key_count: _Optional[int] = ..., tombstone_count: _Optional[int] = ..., was_there: bool = ..., node_name: _Optional[str] = ..., host_name: _Optional[str] = ..., lost_record_count: _Optional[int] = ...) -> None: ...

class SnapshotPlan(_message.Message):
    __slots__ = ["created_at_ms", "files", "lost_record_count", "node_name", "root", "segments"]
    class FilesEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: bytes
        def __init__(self, key: _Optional[str] = ..., value: _Optional[bytes] = ...) -> None: ...
    class Segment(_message.Message):
        __slots__ = ["file_bytes", "incarnation", "is_open", "number", "used_bytes"]
        FILE_BYTES_FIELD_NUMBER: _ClassVar[int]
        INCARNATION_FIELD_NUMBER: _ClassVar[int]
        IS_OPEN_FIELD_NUMBER: _ClassVar[int]
        NUMBER_FIELD_NUMBER: _ClassVar[int]
        USED_BYTES_FIELD_NUMBER: _ClassVar[int]
        file_bytes: int
        incarnation: int
        is_open: bool
        number: int
        used_bytes: int
        def __init__(self, number: _Optional[int] = ..., incarnation: _Optional[int] = ..., file_bytes: _Optional[int] = ..., used_bytes: _Optional[int] = ..., is_open: bool = ...) -> None: ...
    CREATED_AT_MS_FIELD_NUMBER: _ClassVar[int]
    FILES_FIELD_NUMBER: _ClassVar[int]
    LOST_RECORD_COUNT_FIELD_NUMBER: _ClassVar[int]
    NODE_NAME_FIELD_NUMBER: _ClassVar[int]
    ROOT_FIELD_NUMBER: _ClassVar[int]
    SEGMENTS_FIELD_NUMBER: _ClassVar[int]
    created_at_ms: int
    files: _containers.ScalarMap[str, bytes]
    lost_record_count: int
    node_name: str
    root: bytes
    segments: _containers.RepeatedCompositeFieldContainer[SnapshotPlan.Segment]
    def __init__(self, node_name: _Optional[str] = ..., created_at_ms: _Optional[int] = ..., files: _Optional[_Mapping[str, bytes]] = ..., segments: _Optional[_Iterable[_Union[SnapshotPlan.Segment, _Mapping]]] = ..., lost_record_count: _Optional[int] = ..., root: _Optional[bytes] = ...) -> None: ...

class StatusRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class StatusResponse(_message.Message):
    __slots__ = ["actor", "appended_bytes", "appended_lsn", "authorities", "backup", "bucket_count", "certificate_expires_at_ms", "certificate_issuer", "certificate_problem", "checkpoint_memory_bytes", "clock_error_ms", "clock_ms", "clock_problem", "cluster_name", "cold_key_count", "collection", "compacted_segment_count", "compaction_debt_bytes", "conditions", "connection_count", "connection_room_count", "copied_bytes", "damaged_key_count", "damaged_keys", "data_directory", "dead_bytes", "disk_bytes", "disk_free_bytes", "durable_lsn", "endpoint", "epoch", "expired_bytes", "expired_key_count", "failed_segment_count", "has_key_index", "hlc", "host_name", "hot_key_count", "io_path", "key_count", "key_count_is_settling", "key_index_bytes", "key_index_memory_bytes", "key_index_share", "keydir_bytes", "log_bytes", "log_writes", "memory_bytes", "memory_forecast", "memory_limit_bytes", "mirrors", "newcomer_count", "node_id", "node_name", "program_version", "push", "raw_value_bytes", "read_many", "recovery", "redis", "repair", "replay_bytes", "replication", "restore", "run_bytes", "run_count", "run_entry_count", "run_memory_bytes", "scrub_damaged_count", "scrub_damaged_key_count", "scrub_pass_count", "scrubbed_bytes", "segment_count", "settling_bucket_count", "stored_value_bytes", "sync_policy", "tls_directory_problem", "tombstone_count", "tree_bytes", "tree_difference_count", "uptime_ms", "value_cache_bytes", "value_cache_hit_count", "value_cache_miss_count"]
    ACTOR_FIELD_NUMBER: _ClassVar[int]
    APPENDED_BYTES_FIELD_NUMBER: _ClassVar[int]
    APPENDED_LSN_FIELD_NUMBER: _ClassVar[int]
    AUTHORITIES_FIELD_NUMBER: _ClassVar[int]
    BACKUP_FIELD_NUMBER: _ClassVar[int]
    BUCKET_COUNT_FIELD_NUMBER: _ClassVar[int]
    CERTIFICATE_EXPIRES_AT_MS_FIELD_NUMBER: _ClassVar[int]
    CERTIFICATE_ISSUER_FIELD_NUMBER: _ClassVar[int]
    CERTIFICATE_PROBLEM_FIELD_NUMBER: _ClassVar[int]
    CHECKPOINT_MEMORY_BYTES_FIELD_NUMBER: _ClassVar[int]
    CLOCK_ERROR_MS_FIELD_NUMBER: _ClassVar[int]
    CLOCK_MS_FIELD_NUMBER: _ClassVar[int]
    CLOCK_PROBLEM_FIELD_NUMBER: _ClassVar[int]
    CLUSTER_NAME_FIELD_NUMBER: _ClassVar[int]
    COLD_KEY_COUNT_FIELD_NUMBER: _ClassVar[int]
    COLLECTION_FIELD_NUMBER: _ClassVar[int]
    COMPACTED_SEGMENT_COUNT_FIELD_NUMBER: _ClassVar[int]
    COMPACTION_DEBT_BYTES_FIELD_NUMBER: _ClassVar[int]
    CONDITIONS_FIELD_NUMBER: _ClassVar[int]
    CONNECTION_COUNT_FIELD_NUMBER: _ClassVar[int]
    CONNECTION_ROOM_COUNT_FIELD_NUMBER: _ClassVar[int]
    COPIED_BYTES_FIELD_NUMBER: _ClassVar[int]
    DAMAGED_KEYS_FIELD_NUMBER: _ClassVar[int]
    DAMAGED_KEY_COUNT_FIELD_NUMBER: _ClassVar[int]
    DATA_DIRECTORY_FIELD_NUMBER: _ClassVar[int]
    DEAD_BYTES_FIELD_NUMBER: _ClassVar[int]
    DISK_BYTES_FIELD_NUMBER: _ClassVar[int]
    DISK_FREE_BYTES_FIELD_NUMBER: _ClassVar[int]
    DURABLE_LSN_FIELD_NUMBER: _ClassVar[int]
    ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    EPOCH_FIELD_NUMBER: _ClassVar[int]
    EXPIRED_BYTES_FIELD_NUMBER: _ClassVar[int]
    EXPIRED_KEY_COUNT_FIELD_NUMBER: _ClassVar[int]
    FAILED_SEGMENT_COUNT_FIELD_NUMBER: _ClassVar[int]
    HAS_KEY_INDEX_FIELD_NUMBER: _ClassVar[int]
    HLC_FIELD_NUMBER: _ClassVar[int]
    HOST_NAME_FIELD_NUMBER: _ClassVar[int]
    HOT_KEY_COUNT_FIELD_NUMBER: _ClassVar[int]
    IO_PATH_FIELD_NUMBER: _ClassVar[int]
    KEYDIR_BYTES_FIELD_NUMBER: _ClassVar[int]
    KEY_COUNT_FIELD_NUMBER: _ClassVar[int]
    KEY_COUNT_IS_SETTLING_FIELD_NUMBER: _ClassVar[int]
    KEY_INDEX_BYTES_FIELD_NUMBER: _ClassVar[int]
    KEY_INDEX_MEMORY_BYTES_FIELD_NUMBER: _ClassVar[int]
    KEY_INDEX_SHARE_FIELD_NUMBER: _ClassVar[int]
    LOG_BYTES_FIELD_NUMBER: _ClassVar[int]
    LOG_WRITES_FIELD_NUMBER: _ClassVar[int]
    MEMORY_BYTES_FIELD_NUMBER: _ClassVar[int]
    MEMORY_FORECAST_FIELD_NUMBER: _ClassVar[int]
    MEMORY_LIMIT_BYTES_FIELD_NUMBER: _ClassVar[int]
    MIRRORS_FIELD_NUMBER: _ClassVar[int]
    NEWCOMER_COUNT_FIELD_NUMBER: _ClassVar[int]
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    NODE_NAME_FIELD_NUMBER: _ClassVar[int]
    PROGRAM_VERSION_FIELD_NUMBER: _ClassVar[int]
    PUSH_FIELD_NUMBER: _ClassVar[int]
    RAW_VALUE_BYTES_FIELD_NUMBER: _ClassVar[int]
    READ_MANY_FIELD_NUMBER: _ClassVar[int]
    RECOVERY_FIELD_NUMBER: _ClassVar[int]
    REDIS_FIELD_NUMBER: _ClassVar[int]
    REPAIR_FIELD_NUMBER: _ClassVar[int]
    REPLAY_BYTES_FIELD_NUMBER: _ClassVar[int]
    REPLICATION_FIELD_NUMBER: _ClassVar[int]
    RESTORE_FIELD_NUMBER: _ClassVar[int]
    RUN_BYTES_FIELD_NUMBER: _ClassVar[int]
    RUN_COUNT_FIELD_NUMBER: _ClassVar[int]
    RUN_ENTRY_COUNT_FIELD_NUMBER: _ClassVar[int]
    RUN_MEMORY_BYTES_FIELD_NUMBER: _ClassVar[int]
    SCRUBBED_BYTES_FIELD_NUMBER: _ClassVar[int]
    SCRUB_DAMAGED_COUNT_FIELD_NUMBER: _ClassVar[int]
    SCRUB_DAMAGED_KEY_COUNT_FIELD_NUMBER: _ClassVar[int]
    SCRUB_PASS_COUNT_FIELD_NUMBER: _ClassVar[int]
    SEGMENT_COUNT_FIELD_NUMBER: _ClassVar[int]
    SETTLING_BUCKET_COUNT_FIELD_NUMBER: _ClassVar[int]
    STORED_VALUE_BYTES_FIELD_NUMBER: _ClassVar[int]
    SYNC_POLICY_FIELD_NUMBER: _ClassVar[int]
    TLS_DIRECTORY_PROBLEM_FIELD_NUMBER: _ClassVar[int]
    TOMBSTONE_COUNT_FIELD_NUMBER: _ClassVar[int]
    TREE_BYTES_FIELD_NUMBER: _ClassVar[int]
    TREE_DIFFERENCE_COUNT_FIELD_NUMBER: _ClassVar[int]
    UPTIME_MS_FIELD_NUMBER: _ClassVar[int]
    VALUE_CACHE_BYTES_FIELD_NUMBER: _ClassVar[int]
    VALUE_CACHE_HIT_COUNT_FIELD_NUMBER: _ClassVar[int]
    VALUE_CACHE_MISS_COUNT_FIELD_NUMBER: _ClassVar[int]
    actor: int
    appended_bytes: int
    appended_lsn: int
    authorities: _containers.RepeatedScalarFieldContainer[str]
    backup: BackupStatus
    bucket_count: int
    certificate_expires_at_ms: int
    certificate_issuer: str
    certificate_problem: str
    checkpoint_memory_bytes: int
    clock_error_ms: int
    clock_ms: int
    clock_problem: str
    cluster_name: str
    cold_key_count: int
    collection: CollectionStatus
    compacted_segment_count: int
    compaction_debt_bytes: int
    conditions: Conditions
    connection_count: int
    connection_room_count: int
    copied_bytes: int
    damaged_key_count: int
    damaged_keys: _containers.RepeatedScalarFieldContainer[bytes]
    data_directory: str
    dead_bytes: int
    disk_bytes: int
    disk_free_bytes: int
    durable_lsn: int
    endpoint: str
    epoch: EpochStatus
    expired_bytes: int
    expired_key_count: int
    failed_segment_count: int
    has_key_index: bool
    hlc: int
    host_name: str
    hot_key_count: int
    io_path: str
    key_count: int
    key_count_is_settling: bool
    key_index_bytes: int
    key_index_memory_bytes: int
    key_index_share: float
    keydir_bytes: int
    log_bytes: int
    log_writes: str
    memory_bytes: int
    memory_forecast: MemoryForecast
    memory_limit_bytes: int
    mirrors: _containers.RepeatedCompositeFieldContainer[MirrorStatus]
    newcomer_count: int
    node_id: int
    node_name: str
    program_version: str
    push: PushStats
    raw_value_bytes: int
    read_many: str
    recovery: _containers.RepeatedScalarFieldContainer[str]
    redis: RedisStatus
    repair: RepairStats
    replay_bytes: int
    replication: ReplicationStatus
    restore: RestoreStatus
    run_bytes: int
    run_count: int
    run_entry_count: int
    run_memory_bytes: int
    scrub_damaged_count: int
    scrub_damaged_key_count: int
    scrub_pass_count: int
    scrubbed_bytes: int
    segment_count: int
    settling_bucket_count: int
    stored_value_bytes: int
    sync_policy: str
    tls_directory_problem: str
    tombstone_count: int
    tree_bytes: int
    tree_difference_count: int
    uptime_ms: int
    value_cache_bytes: int
    value_cache_hit_count: int
    value_cache_miss_count: int
    def __init__(self, node_name: _Optional[str] = ..., endpoint: _Optional[str] = ..., node_id: _Optional[int] = ..., actor: _Optional[int] = ..., data_directory: _Optional[str] = ..., sync_policy: _Optional[str] = ..., key_count: _Optional[int] = ..., expired_key_count: _Optional[int] = ..., tombstone_count: _Optional[int] = ..., damaged_key_count: _Optional[int] = ..., segment_count: _Optional[int] = ..., log_bytes: _Optional[int] = ..., keydir_bytes: _Optional[int] = ..., value_cache_bytes: _Optional[int] = ..., value_cache_hit_count: _Optional[int] = ..., value_cache_miss_count: _Optional[int] = ..., tree_bytes: _Optional[int] = ..., uptime_ms: _Optional[int] = ..., hlc: _Optional[int] = ..., appended_lsn: _Optional[int] = ..., durable_lsn: _Optional[int] = ..., recovery: _Optional[_Iterable[str]] = ..., repair: _Optional[_Union[RepairStats, _Mapping]] = ..., push: _Optional[_Union[PushStats, _Mapping]] = ..., program_version: _Optional[str] = ..., io_path: _Optional[str] = ..., raw_value_bytes: _Optional[int] = ..., stored_value_bytes: _Optional[int] = ..., memory_bytes: _Optional[int] = ..., run_memory_bytes: _Optional[int] = ..., checkpoint_memory_bytes: _Optional[int] = ..., memory_limit_bytes: _Optional[int] = ..., hot_key_count: _Optional[int] = ..., cold_key_count: _Optional[int] = ..., run_count: _Optional[int] = ..., run_entry_count: _Optional[int] = ..., run_bytes: _Optional[int] = ..., replay_bytes: _Optional[int] = ..., dead_bytes: _Optional[int] = ..., expired_bytes: _Optional[int] = ..., compaction_debt_bytes: _Optional[int] = ..., compacted_segment_count: _Optional[int] = ..., failed_segment_count: _Optional[int] = ..., appended_bytes: _Optional[int] = ..., copied_bytes: _Optional[int] = ..., scrubbed_bytes: _Optional[int] = ..., scrub_pass_count: _Optional[int] = ..., scrub_damaged_count: _Optional[int] = ..., scrub_damaged_key_count: _Optional[int] = ..., tree_difference_count: _Optional[int] = ..., memory_forecast: _Optional[_Union[MemoryForecast, _Mapping]] = ..., read_many: _Optional[str] = ..., log_writes: _Optional[str] = ..., cluster_name: _Optional[str] = ..., clock_error_ms: _Optional[int] = ..., clock_problem: _Optional[str] = ..., settling_bucket_count: _Optional[int] = ..., bucket_count: _Optional[int] = ..., key_count_is_settling: bool = ..., clock_ms: _Optional[int] = ..., connection_count: _Optional[int] = ..., connection_room_count: _Optional[int] = ..., disk_free_bytes: _Optional[int] = ..., disk_bytes: _Optional[int] = ..., has_key_index: bool = ..., key_index_share: _Optional[float] = ..., key_index_bytes: _Optional[int] = ..., key_index_memory_bytes: _Optional[int] = ..., certificate_expires_at_ms: _Optional[int] = ..., newcomer_count: _Optional[int] = ..., replication: _Optional[_Union[ReplicationStatus, _Mapping]] = ..., certificate_problem: _Optional[str] = ..., tls_directory_problem: _Optional[str] = ..., certificate_issuer: _Optional[str] = ..., authorities: _Optional[_Iterable[str]] = ..., epoch: _Optional[_Union[EpochStatus, _Mapping]] = ..., collection: _Optional[_Union[CollectionStatus, _Mapping]] = ..., backup: _Optional[_Union[BackupStatus, _Mapping]] = ..., restore: _Optional[_Union[RestoreStatus, _Mapping]] = ..., host_name: _Optional[str] = ..., damaged_keys: _Optional[_Iterable[bytes]] = ..., mirrors: _Optional[_Iterable[_Union[MirrorStatus, _Mapping]]] = ..., redis: _Optional[_Union[RedisStatus, _Mapping]] = ..., conditions: _Optional[_Union[Conditions, _Mapping]] = ...) -> None: ...

class Urgency(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class MemberRole(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class MemberPhase(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class MirrorPhase(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class MirrorSide(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class EdgeState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class HostState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
