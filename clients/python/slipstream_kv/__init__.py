"""The client of Slipstream, a replicated key-value store. Start with Client, or AsyncClient."""

from ._async_client import AsyncClient, AsyncLock, AsyncWatch
from ._client import Client, Lock, Watch
from ._errors import Conflict, Error, LockHeld, LockLost, OutcomeUnknown, Unavailable
from ._incomplete import Incomplete
from ._values import Event, Item, Level, Version

__all__ = [
    "AsyncClient", "AsyncLock", "AsyncWatch", "Client", "Conflict", "Error", "Event", "Incomplete",
    "Item", "Level", "Lock", "LockHeld", "LockLost", "OutcomeUnknown", "Unavailable", "Version",
    "Watch",
]
