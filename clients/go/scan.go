package slipstream

import (
	"context"
	"io"

	pb "slipstream/v1"
)

// A Scanner steps through the items of [Client.Scan]. It needs no closing, and is not safe for
// concurrent use.
type Scanner struct {
	ctx     context.Context
	client  *Client
	request *pb.ListRequest
	page    []*pb.ScanResponse_Item
	isLast  bool
	item    Item
	err     *Error
	teller  teller
}

// A scanPage is the answer of one node.
type scanPage struct {
	*pb.ListResponse
	incomplete *Incomplete
}

// Scan lists the live keys with a prefix in byte order. It reads one node's copy, whatever the
// client's level, and adds nothing to the session token. It fails rather than leave a key out,
// unless it allows that. It takes [WithRange], [WithReverse], [WithKeysOnly], [WithAllowBehind] and
// [WithOnIncomplete].
func (c *Client) Scan(ctx context.Context, prefix string, opts ...Option) *Scanner {
	o, err := c.defaults.with(opts, scanOption|behindOption|incompleteOption)
	request := &pb.ListRequest{
		Range:   &pb.KeyRange{Prefix: []byte(prefix), From: []byte(o.start), To: []byte(o.end)},
		Reverse: o.reverse,
		Limit:   keyCountMax,
		Detail:  pb.ListDetail_LIST_DETAIL_VALUES,

		AllowBehind: o.allowBehind,
	}
	if o.keysOnly {
		request.Detail = pb.ListDetail_LIST_DETAIL_VERSIONS
	}
	teller := teller{call: "scan", tell: o.onIncomplete}
	return &Scanner{ctx: ctx, client: c, request: request, err: err, teller: teller}
}

// Next moves to the next item. It returns false at the end, and after an error: see [Scanner.Err].
func (s *Scanner) Next() bool {
	for len(s.page) == 0 {
		if s.isLast || s.err != nil {
			return false
		}
		// The page's own token is not taken. It names all that the node has, and while a member is
		// away that may be writes for which no node can vouch: the next page would be refused.
		s.request.Token = s.client.Token()
		var response scanPage
		response, s.err = invoke(s.ctx, s.client, read, s.readPage)
		s.teller.note(response.incomplete)
		s.page, s.request.PageToken = response.GetItems(), response.GetNextPageToken()
		s.isLast = len(s.request.PageToken) == 0
	}
	s.item, s.page = itemOf(string(s.page[0].Key), s.page[0]), s.page[1:]
	return true
}

// Item returns the item that Next has moved to.
func (s *Scanner) Item() Item { return s.item }

// Err returns the error that has ended the scan, or nil.
func (s *Scanner) Err() error { return orNil(s.err) }

// readPage makes a call for each page, so that no timeout runs while the program handles an item.
func (s *Scanner) readPage(ctx context.Context, conn *connection) (scanPage, *Error) {
	stream, err := conn.kv.List(ctx, s.request)
	if err != nil {
		return scanPage{}, errorOfRPC(conn.endpoint, err, nil)
	}
	response, err := stream.Recv()
	if err != nil && err != io.EOF {
		return scanPage{}, errorOfRPC(conn.endpoint, err, stream.Trailer())
	}
	incomplete := incompleteOf(response.GetIncomplete(), conn.endpoint)
	if incomplete != nil && !s.request.AllowBehind {
		return scanPage{}, incomplete.refusal()
	}
	return scanPage{response, incomplete}, nil
}
