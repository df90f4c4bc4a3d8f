// The driver runs the Go library as scenario.py tells it to. That file describes the protocol.
package main

import (
	"encoding/json"
	"errors"
	"io"
	"log"
	"os"
	"regexp"
	"strings"
	"sync"

	"google.golang.org/grpc/codes"

	"slipstream"
)

func main() {
	var mutex sync.Mutex
	operations := &operations{}
	input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	// A field that the driver does not know would be an option that no scenario has really tried.
	input.DisallowUnknownFields()
	for {
		var r request
		if err := input.Decode(&r); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		go func() {
			answer := map[string]any{"id": r.ID}
			if result, err := operations.run(r); err != nil {
				answer["error"] = shownError(err)
			} else {
				answer["result"] = result
			}
			mutex.Lock()
			defer mutex.Unlock()
			if err := output.Encode(answer); err != nil {
				log.Fatal(err)
			}
		}()
	}
}

var classes = map[error]string{
	slipstream.ErrConflict:       "Conflict",
	slipstream.ErrLockHeld:       "LockHeld",
	slipstream.ErrLockLost:       "LockLost",
	slipstream.ErrOutcomeUnknown: "OutcomeUnknown",
	slipstream.ErrUnavailable:    "Unavailable",
}

func shownError(err error) map[string]any {
	var failure *slipstream.Error
	if !errors.As(err, &failure) {
		return map[string]any{"class": "TypeError", "message": err.Error()}
	}
	class := "Error"
	for kind, name := range classes {
		if errors.Is(err, kind) {
			class = name
		}
	}
	return map[string]any{
		"class": class, "reason": failure.Reason, "code": shownCode(failure.Code),
		"message": err.Error(),
	}
}

var wordBoundary = regexp.MustCompile(`([a-z])([A-Z])`)

func shownCode(code codes.Code) string {
	if code == codes.Canceled {
		return "CANCELLED"
	}
	return strings.ToUpper(wordBoundary.ReplaceAllString(code.String(), "${1}_${2}"))
}

func shownItem(item slipstream.Item) map[string]any {
	shown := map[string]any{
		"key": item.Key, "value": string(item.Value), "version": item.Version.String(),
		"expires_at": nil,
	}
	if !item.ExpiresAt.IsZero() {
		shown["expires_at"] = float64(item.ExpiresAt.UnixMilli()) / 1000
	}
	return shown
}
