package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"time"

	"slipstream"
)

// A request has the fields of all operations. Those that are pointers may be absent or null.
type request struct {
	ID int
	Op string

	Endpoints    []string
	TLSDir       string `json:"tls_dir"`
	SessionToken *bool  `json:"session_token"`
	AllowBehind  *bool  `json:"allow_behind"`

	Level   slipstream.Level
	Timeout *seconds
	TTL     *seconds
	Wait    *seconds

	Name      string
	Key       *string
	Keys      []string
	Value     *string
	Pairs     [][2]string
	By        *int64 `json:",string"`
	MustExist bool   `json:"must_exist"`
	Expected  expectation
	Expect    map[string]expectation
	Write     writes

	Prefix, Start, End string
	Reverse            bool
	KeysOnly           bool `json:"keys_only"`

	Present, Expiry, Progress bool
	Token                     string
	Known                     []string
}

type seconds float64

func (s seconds) duration() time.Duration { return time.Duration(s * seconds(time.Second)) }

// options returns those of the request's fields that the library takes as options.
func (r request) options() []slipstream.Option {
	var options []slipstream.Option
	add := func(isGiven bool, option slipstream.Option) {
		if isGiven {
			options = append(options, option)
		}
	}
	if r.TTL != nil && r.Op != "touch" {
		options = append(options, slipstream.WithTTL(r.TTL.duration()))
	}
	if r.AllowBehind != nil {
		options = append(options, slipstream.WithAllowBehind(*r.AllowBehind))
	}
	add(r.Level != "", slipstream.WithLevel(r.Level))
	add(r.MustExist, slipstream.WithMustExist())
	add(r.Start != "" || r.End != "", slipstream.WithRange(r.Start, r.End))
	add(r.Reverse, slipstream.WithReverse())
	add(r.KeysOnly, slipstream.WithKeysOnly())
	add(r.Present, slipstream.WithPresent())
	add(r.Expiry, slipstream.WithExpiry())
	add(r.Progress, slipstream.WithProgress())
	add(r.Token != "", slipstream.WithToken(r.Token))
	add(r.Known != nil, slipstream.WithKnown(r.Known))
	return options
}

// An expectation is null for an absent key, a text for a value, or {"version": "HLC:ACTOR"}.
type expectation struct {
	value   *string
	version *slipstream.Version
}

func (e *expectation) UnmarshalJSON(text []byte) error {
	if text[0] != '{' {
		return json.Unmarshal(text, &e.value)
	}
	var given struct{ Version string }
	if err := json.Unmarshal(text, &given); err != nil {
		return err
	}
	e.version = &slipstream.Version{}
	_, err := fmt.Sscanf(given.Version, "%d:%d", &e.version.HLC, &e.version.Actor)
	return err
}

func (e expectation) of(key string) slipstream.Condition {
	switch {
	case e.version != nil:
		return slipstream.IfVersion(key, *e.version)
	case e.value != nil:
		return slipstream.IfValue(key, []byte(*e.value))
	}
	return slipstream.IfAbsent(key)
}

// writes is an object whose order counts. A value of null is a delete.
type writes []slipstream.Op

func (w *writes) UnmarshalJSON(text []byte) error {
	decoder := json.NewDecoder(bytes.NewReader(text))
	if _, err := decoder.Token(); err != nil {
		return err
	}
	for decoder.More() {
		key, err := decoder.Token()
		if err != nil {
			return err
		}
		var value *string
		if err := decoder.Decode(&value); err != nil {
			return err
		}
		if value == nil {
			*w = append(*w, slipstream.OpDelete(key.(string)))
		} else {
			*w = append(*w, slipstream.OpPut(key.(string), []byte(*value)))
		}
	}
	return nil
}
