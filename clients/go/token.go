package slipstream

import (
	"encoding/base64"
	"encoding/binary"
	"hash/crc32"
	"sort"
	"strings"
	"sync"
)

// The bytes of a token are laid out in docs/internals/replication.md.
const (
	tokenPrefix     = "s1"
	tokenCountBytes = 4
	tokenMarkBytes  = 16
	tokenCRCBytes   = 4
)

// A sessionToken names all that a client has written or read. It is safe for concurrent use.
type sessionToken struct {
	isOff bool

	mutex sync.Mutex
	text  string
}

func (t *sessionToken) get() string {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	return t.text
}

func (t *sessionToken) set(text string) {
	if t.isOff {
		return
	}
	t.mutex.Lock()
	defer t.mutex.Unlock()
	t.text = text
}

// advance takes in the token of an answer to a request that had the token sent.
func (t *sessionToken) advance(sent, answered string) {
	if answered == sent || answered == "" || t.isOff {
		return
	}
	t.mutex.Lock()
	defer t.mutex.Unlock()
	if t.text != sent {
		answered = mergeTokens(t.text, sent, answered)
	}
	t.text = answered
}

// mergeTokens returns answered with what other calls have added to the token since sent. What was
// sent is left to the answer, which may name it more briefly. So the token stays short.
func mergeTokens(current, sent, answered string) string {
	currentMarks, sentMarks, merged := parseToken(current), parseToken(sent), parseToken(answered)
	if currentMarks == nil || sentMarks == nil || merged == nil {
		return answered // In a later format, the newest answer is the best there is.
	}
	for actor, hlc := range currentMarks {
		if hlc != sentMarks[actor] && hlc > merged[actor] {
			merged[actor] = hlc
		}
	}
	return formatToken(merged)
}

// parseToken returns the HLC of each actor, or nil if the text has another format.
func parseToken(text string) map[uint64]uint64 {
	marks := map[uint64]uint64{}
	if text == "" {
		return marks
	}
	packed, err := base64.RawURLEncoding.DecodeString(strings.TrimPrefix(text, tokenPrefix))
	if err != nil || !strings.HasPrefix(text, tokenPrefix) ||
		len(packed)%tokenMarkBytes != tokenCountBytes+tokenCRCBytes {
		return nil
	}
	for rest := packed[tokenCountBytes:]; len(rest) > tokenCRCBytes; rest = rest[tokenMarkBytes:] {
		marks[binary.LittleEndian.Uint64(rest[8:])] = binary.LittleEndian.Uint64(rest)
	}
	return marks
}

func formatToken(marks map[uint64]uint64) string {
	actors := make([]uint64, 0, len(marks))
	for actor := range marks {
		actors = append(actors, actor)
	}
	sort.Slice(actors, func(i, j int) bool { return actors[i] < actors[j] })
	packed := binary.LittleEndian.AppendUint32(nil, uint32(len(actors)))
	for _, actor := range actors {
		packed = binary.LittleEndian.AppendUint64(packed, marks[actor])
		packed = binary.LittleEndian.AppendUint64(packed, actor)
	}
	crc := crc32.Checksum(packed, crc32.MakeTable(crc32.Castagnoli))
	packed = binary.LittleEndian.AppendUint32(packed, crc)
	return tokenPrefix + base64.RawURLEncoding.EncodeToString(packed)
}
