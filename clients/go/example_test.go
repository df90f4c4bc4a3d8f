package slipstream_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"slipstream"
)

var (
	ctx context.Context
	db  *slipstream.Client
)

func ExampleNew() {
	db, err := slipstream.New(slipstream.Config{
		Endpoints: []string{"n1:7400", "n2:7400", "n3:7400"},
		TLSDir:    "app",
		Level:     slipstream.Quorum,
	})
	if err != nil {
		log.Fatal(err)
	}
	defer db.Close()
	if _, err := db.Put(ctx, "user:17", []byte("Ada"), slipstream.WithTTL(time.Hour)); err != nil {
		log.Fatal(err)
	}
}

func ExampleError() {
	_, err := db.Increment(ctx, "visits", 1)
	var refusal *slipstream.Error
	switch {
	case errors.Is(err, slipstream.ErrOutcomeUnknown):
		fmt.Println("The visit may have been counted.")
	case errors.As(err, &refusal):
		fmt.Println("The visit was not counted:", refusal.Reason)
	}
}

func ExampleClient_Scan() {
	scanner := db.Scan(ctx, "user:", slipstream.WithKeysOnly())
	for scanner.Next() {
		fmt.Println(scanner.Item().Key)
	}
	if err := scanner.Err(); err != nil {
		log.Fatal(err)
	}
}

// This changes a value without undoing what others write meanwhile.
func ExampleClient_CompareAndSet() {
	for {
		item, err := db.Get(ctx, "guests", slipstream.WithLevel(slipstream.Serial))
		if err != nil {
			log.Fatal(err)
		}
		unchanged := slipstream.IfVersion("guests", item.Version)
		_, err = db.CompareAndSet(ctx, unchanged, append(item.Value, ",Ada"...))
		if err == nil {
			break
		}
		if !errors.Is(err, slipstream.ErrConflict) {
			log.Fatal(err)
		}
	}
}

// This keeps a copy of some keys.
func ExampleClient_WatchPrefix() {
	watcher, err := db.WatchPrefix(ctx, "config/",
		slipstream.WithPresent(), slipstream.WithExpiry())
	if err != nil {
		log.Fatal(err)
	}
	defer watcher.Close()
	config := map[string][]byte{}
	for event := range watcher.Events() {
		if event.Deleted() {
			delete(config, event.Key)
		} else {
			config[event.Key] = event.Value
		}
	}
	if err := watcher.Err(); err != nil {
		log.Fatal(err)
	}
}

// This works for as long as it is the leader.
func ExampleClient_Lock() {
	lock, err := db.Lock(ctx, "leader")
	if err != nil {
		log.Fatal(err)
	}
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	for lock.Held() && ctx.Err() == nil {
		fmt.Println("working with the fencing token", lock.FencingToken())
		select {
		case <-ticker.C:
		case <-lock.Lost():
		case <-ctx.Done():
		}
	}
	if err := lock.Unlock(context.Background()); err != nil {
		log.Fatal(err)
	}
}
