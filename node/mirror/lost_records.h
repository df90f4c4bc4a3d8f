// What becomes of the mirrors of an edge whose log has lost records.
#ifndef SLIPSTREAM_NODE_MIRROR_LOST_RECORDS_H_
#define SLIPSTREAM_NODE_MIRROR_LOST_RECORDS_H_

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "node/mirror/state/prefixes.h"
#include "node/read/gaps.h"
#include "node/replica/replica.h"

namespace slipstream::node {

// For a node that has just opened its store. A record that it has lost, and that no peer can give
// back, may uncover an older value, which an upload would put at the hub. A snapshot may have lost
// one too. So this marks the uploads' pairings as suspect, durably, which stops them.
// A mirror that may lack a key gets the stage kFetching or kFilling, which makes its prefix a gap.
// While pages are unread, uploads only wait, so that they go on unmarked if those return.
// Errors as ReplicaList::Next and Replica::Write.
absl::Status MarkPairingsAfterLoss(Replica& replica, absl::Time now);

// Ends the loss `id` for an operator, after it has marked the uploads that were waiting. Errors as
// that function, LossKeeper::CheckAcceptable and LossKeeper::End.
absl::Status GiveUpLostRecords(Replica& replica, absl::string_view id, absl::Time now);

// Lets the gaps of the downloads answer for a loss, where that function marks them. So a download
// that was compared is served again while a stopped upload keeps the loss open.
void LeaveLossToDownloads(Replica& replica, absl::Span<const MirroredPrefix> prefixes, Gaps& gaps);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_LOST_RECORDS_H_
