package slipstream

import (
	"time"

	pb "slipstream/v1"
)

// An Option changes one call. Each call names the options that it takes, and refuses the others.
type Option struct {
	kind  optionKind
	name  string
	apply func(*options) *Error
}

// optionKind is a bit, so that a call can name a set of kinds.
type optionKind uint8

const (
	levelOption optionKind = 1 << iota
	ttlOption
	incrementOption
	scanOption
	watchOption
	behindOption
	incompleteOption
)

// options holds what the options of one call have set.
type options struct {
	level      pb.Level
	ttl        time.Duration
	mustExist  bool
	start, end string
	reverse    bool
	keysOnly   bool
	present    bool
	expiry     bool
	progress   bool
	token      string
	known      []string

	allowBehind  bool
	onIncomplete func(Incomplete)
}

// with returns o as the given options change it. They must be of the kinds that the call takes.
func (o options) with(given []Option, taken optionKind) (options, *Error) {
	for _, option := range given {
		if option.kind&taken == 0 {
			return o, argumentError("this call does not take the option %q", option.name)
		}
		if err := option.apply(&o); err != nil {
			return o, err
		}
	}
	return o, nil
}

// WithLevel gives a call a consistency level of its own. An empty level changes nothing.
func WithLevel(level Level) Option {
	return Option{levelOption, "WithLevel", func(o *options) (err *Error) {
		if level != "" {
			o.level, err = level.message()
		}
		return err
	}}
}

// WithAllowBehind says whether a call accepts the copy of a node that may lack writes, in place of
// [Config.AllowBehind]. If it does not, it goes to another node or fails.
func WithAllowBehind(allow bool) Option {
	return setting(behindOption, "WithAllowBehind", func(o *options) { o.allowBehind = allow })
}

// WithOnIncomplete has tell called when the node of a Scan, a DeletePrefix or a watch may lack
// keys. Without it, the standard logger gets a line. A watch calls tell on its own goroutine, which
// delivers no event meanwhile, so tell must not call [Watcher.Close].
func WithOnIncomplete(tell func(Incomplete)) Option {
	return setting(incompleteOption, "WithOnIncomplete", func(o *options) { o.onIncomplete = tell })
}

// WithTTL lets what a call stores expire after ttl, which must be above 0.
func WithTTL(ttl time.Duration) Option {
	return Option{ttlOption, "WithTTL", func(o *options) *Error {
		o.ttl = ttl
		return checkTTL(ttl)
	}}
}

// WithMustExist makes Increment return [ErrNotFound] instead of creating the key.
func WithMustExist() Option {
	return setting(incrementOption, "WithMustExist", func(o *options) { o.mustExist = true })
}

// WithRange limits Scan to the keys from start to before end. An empty end is no bound.
func WithRange(start, end string) Option {
	return setting(scanOption, "WithRange", func(o *options) { o.start, o.end = start, end })
}

// WithReverse makes Scan begin with the greatest key.
func WithReverse() Option {
	return setting(scanOption, "WithReverse", func(o *options) { o.reverse = true })
}

// WithKeysOnly makes Scan leave out the values.
func WithKeysOnly() Option {
	return setting(scanOption, "WithKeysOnly", func(o *options) { o.keysOnly = true })
}

// WithPresent makes a watch begin with an [EventPut] for each live key.
func WithPresent() Option {
	return setting(watchOption, "WithPresent", func(o *options) { o.present = true })
}

// WithExpiry makes a watch give an [EventExpire] when a key expires.
func WithExpiry() Option {
	return setting(watchOption, "WithExpiry", func(o *options) { o.expiry = true })
}

// WithProgress makes a watch give an [EventCurrent] when it has caught up.
func WithProgress() Option {
	return setting(watchOption, "WithProgress", func(o *options) { o.progress = true })
}

// WithKnown names the keys that the program has from an earlier watch. Whenever all live keys have
// come, the watch gives an [EventDelete] for each of these that is gone.
func WithKnown(keys []string) Option {
	known := append([]string{}, keys...)
	return setting(watchOption, "WithKnown", func(o *options) { o.known = known })
}

// WithToken makes a watch go on behind an earlier one of the same keys: see [Watcher.Token].
func WithToken(token string) Option {
	return setting(watchOption, "WithToken", func(o *options) { o.token = token })
}

// setting returns an option whose argument cannot be wrong.
func setting(kind optionKind, name string, set func(*options)) Option {
	return Option{kind, name, func(o *options) *Error {
		set(o)
		return nil
	}}
}
