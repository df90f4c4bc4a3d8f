"""The client of Slipstream, a replicated key-value store. Start with Client."""

from ._client import Client
from ._errors import Conflict, Error, LockHeld, LockLost, OutcomeUnknown, Unavailable
from ._lock import Lock
from ._values import Event, Item, Level, Version
from ._watch import Watch

__all__ = [
    "Client", "Conflict", "Error", "Event", "Item", "Level", "Lock", "LockHeld", "LockLost",
    "OutcomeUnknown", "Unavailable", "Version", "Watch",
]
