package main

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"slipstream"
)

// operations has one client, with its watchers and locks by name.
type operations struct {
	db              atomic.Pointer[slipstream.Client]
	watchers, locks sync.Map

	mutex      sync.Mutex
	incomplete []any
}

// telling returns the options of a call that can be incomplete.
func (o *operations) telling(r request) []slipstream.Option {
	return append(r.options(), slipstream.WithOnIncomplete(func(told slipstream.Incomplete) {
		o.mutex.Lock()
		defer o.mutex.Unlock()
		o.incomplete = append(o.incomplete, map[string]any{
			"cause": told.Cause, "keys_missing": told.KeysMissing, "endpoint": told.Endpoint,
		})
	}))
}

// run returns the result of an operation in the form of the protocol. With an error, the result
// means nothing.
func (o *operations) run(r request) (any, error) {
	switch {
	case r.Op == "open":
		return nil, o.open(r)
	case r.Op == "incomplete":
		o.mutex.Lock()
		defer o.mutex.Unlock()
		return append([]any{}, o.incomplete...), nil
	case strings.HasPrefix(r.Op, "watch"):
		return o.runOnWatch(r)
	case strings.Contains(r.Op, "lock"):
		return o.runOnLock(r)
	}
	ctx, cancel := contextFor(r.Timeout)
	defer cancel()
	if r.Key != nil {
		return runOnKey(ctx, o.db.Load(), *r.Key, r)
	}
	return o.runOnClient(ctx, r)
}

func contextFor(timeout *seconds) (context.Context, context.CancelFunc) {
	if timeout == nil {
		return context.WithCancel(context.Background())
	}
	return context.WithTimeout(context.Background(), timeout.duration())
}

func (o *operations) open(r request) error {
	config := slipstream.Config{
		Endpoints: r.Endpoints, TLSDir: r.TLSDir, Level: r.Level,
		NoSessionToken: r.SessionToken != nil && !*r.SessionToken,
		AllowBehind:    r.AllowBehind != nil && *r.AllowBehind,
	}
	if r.Timeout != nil {
		config.Timeout = r.Timeout.duration()
	}
	db, err := slipstream.New(config)
	o.db.Store(db)
	return err
}

func runOnKey(ctx context.Context, db *slipstream.Client, key string, r request) (any, error) {
	switch r.Op {
	case "get":
		item, err := db.Get(ctx, key, r.options()...)
		return nilOn(slipstream.ErrNotFound, shownItem(item), err)
	case "put":
		if r.Value == nil {
			return nil, errors.New("a value is bytes")
		}
		return shownVersion(db.Put(ctx, key, []byte(*r.Value), r.options()...))
	case "delete":
		return shownVersion(db.Delete(ctx, key, r.options()...))
	case "touch":
		ttl := slipstream.Forever
		if r.TTL != nil {
			ttl = r.TTL.duration()
		}
		err := db.Touch(ctx, key, ttl, r.options()...)
		if errors.Is(err, slipstream.ErrNotFound) {
			return false, nil
		}
		return true, err
	case "incr":
		by := int64(1)
		if r.By != nil {
			by = *r.By
		}
		sum, err := db.Increment(ctx, key, by, r.options()...)
		return strconv.FormatInt(sum, 10), err
	case "compare_and_set":
		var version slipstream.Version
		var err error
		if condition := r.Expected.of(key); r.Value == nil {
			version, err = db.CompareAndDelete(ctx, condition, r.options()...)
		} else {
			version, err = db.CompareAndSet(ctx, condition, []byte(*r.Value), r.options()...)
		}
		return nilOn(slipstream.ErrConflict, version.String(), err)
	}
	return nil, fmt.Errorf("no operation on a key is called %q", r.Op)
}

func (o *operations) runOnClient(ctx context.Context, r request) (any, error) {
	db, shown := o.db.Load(), []any{}
	switch r.Op {
	case "close":
		return nil, db.Close()
	case "token":
		return db.Token(), nil
	case "set_token":
		db.SetToken(r.Token)
		return nil, nil
	case "get_many":
		items, err := db.GetMany(ctx, r.Keys, r.options()...)
		for _, item := range items {
			if item == nil {
				shown = append(shown, nil)
			} else {
				shown = append(shown, shownItem(*item))
			}
		}
		return shown, err
	case "scan":
		scanner := db.Scan(ctx, r.Prefix, o.telling(r)...)
		for scanner.Next() {
			shown = append(shown, shownItem(scanner.Item()))
		}
		return shown, scanner.Err()
	case "put_many":
		pairs := make([]slipstream.Pair, len(r.Pairs))
		for i, pair := range r.Pairs {
			pairs[i] = slipstream.Pair{Key: pair[0], Value: []byte(pair[1])}
		}
		return len(pairs), db.PutMany(ctx, pairs, r.options()...)
	case "delete_prefix":
		return db.DeletePrefix(ctx, r.Prefix, o.telling(r)...)
	case "transact":
		var conditions []slipstream.Condition
		for key, expected := range r.Expect {
			conditions = append(conditions, expected.of(key))
		}
		versions, err := db.Transact(ctx, conditions, r.Write, r.options()...)
		for _, version := range versions {
			shown = append(shown, version.String())
		}
		return shown, err
	}
	return nil, fmt.Errorf("no operation is called %q", r.Op)
}

func (o *operations) runOnWatch(r request) (any, error) {
	if r.Op == "watch" {
		watch, keys := o.db.Load().WatchPrefix, r.Prefix
		if r.Key != nil {
			watch, keys = o.db.Load().Watch, *r.Key
		}
		watcher, err := watch(context.Background(), keys, o.telling(r)...)
		o.watchers.Store(r.Name, watcher)
		return nil, err
	}
	stored, _ := o.watchers.Load(r.Name)
	switch watcher := stored.(*slipstream.Watcher); r.Op {
	case "watch_next":
		event, ok := <-watcher.Events()
		if !ok {
			return nil, watcher.Err()
		}
		shown := shownItem(event.Item)
		shown["kind"] = event.Kind
		return shown, nil
	case "watch_token":
		return watcher.Token(), nil
	case "watch_close":
		watcher.Close()
		return nil, nil
	}
	return nil, fmt.Errorf("no operation on a watch is called %q", r.Op)
}

func (o *operations) runOnLock(r request) (any, error) {
	if r.Op == "lock" {
		take, wait := o.db.Load().Lock, r.Wait
		if wait != nil && *wait == 0 {
			take, wait = o.db.Load().TryLock, nil
		}
		ctx, cancel := contextFor(wait)
		defer cancel()
		lock, err := take(ctx, r.Name, r.options()...)
		if err != nil {
			return nil, err
		}
		o.locks.Store(r.Name, lock)
		return strconv.FormatUint(lock.FencingToken(), 10), nil
	}
	stored, _ := o.locks.Load(r.Name)
	switch lock := stored.(*slipstream.Lock); r.Op {
	case "lock_held":
		return lock.Held(), nil
	case "lock_lost":
		<-lock.Lost()
		return nil, nil
	case "unlock":
		return nil, lock.Unlock(context.Background())
	}
	return nil, fmt.Errorf("no operation on a lock is called %q", r.Op)
}

func shownVersion(version slipstream.Version, err error) (any, error) {
	return version.String(), err
}

// nilOn turns an error of one kind into the result null, as the other libraries return it.
func nilOn(kind error, result any, err error) (any, error) {
	if errors.Is(err, kind) {
		return nil, nil
	}
	return result, err
}
