// Package slipstream is the client of Slipstream, a replicated key-value store. A [Client] fails
// over between nodes, carries the session token, repeats only what is safe, resumes watches and
// renews locks.
//
// # Contexts
//
// A call ends when its context does. The context's deadline is the time for all attempts of the
// call, and each node gets a share of it. Without a deadline, the call has [Config].Timeout.
//
// # Errors
//
// Use [errors.Is] to ask for the kind of an error, such as [ErrNotFound] or [ErrOutcomeUnknown],
// and [errors.As] with an [*Error] to learn its reason and its node.
//
// The manual is docs/go.md and docs/clients.md in Slipstream's repository. The package
// slipstream/v1 has the plain gRPC clients, for the calls that this one leaves out.
package slipstream
