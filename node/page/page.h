// Page: what a browser is answered that looks at a node (docs/page.md). Start reading here, and for
// the browser's side at web/src/app.tsx. Who may look is for the admin port to say.
#ifndef SLIPSTREAM_NODE_PAGE_PAGE_H_
#define SLIPSTREAM_NODE_PAGE_PAGE_H_

#include <memory>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "node/http/http_message.h"
#include "node/rpc/serving.h"

namespace slipstream::node {

// Thread-safe. No answer waits for a peer or for the tree.
class Page {
 public:
  // Tells of a node that is starting.
  Page();
  ~Page();

  // The node serves from now on. Both must live until Detach has returned.
  void Attach(const Serving* serving) ABSL_LOCKS_EXCLUDED(mutex_);
  // The node was told to leave.
  void Detach() ABSL_LOCKS_EXCLUDED(mutex_);

  const HttpResponse& html() const { return html_; }
  // What the page asks for every second, as page.json.
  HttpResponse AnswerState(const HttpRequest& request) ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  struct Node;

  std::string State(const Identity* viewer) ABSL_LOCKS_EXCLUDED(mutex_);

  const HttpResponse html_;
  absl::Mutex mutex_;  // Held while an answer looks at the node.
  std::unique_ptr<Node> node_ ABSL_GUARDED_BY(mutex_);
  bool leaving_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_PAGE_PAGE_H_
