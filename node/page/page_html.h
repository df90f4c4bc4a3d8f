// The page's one file, which is built from web/ and embedded in the program.
#ifndef SLIPSTREAM_NODE_PAGE_PAGE_HTML_H_
#define SLIPSTREAM_NODE_PAGE_PAGE_HTML_H_

#include "node/http/http_message.h"

namespace slipstream::node {

// Returns the file, with a Content-Security-Policy under which a browser runs its script and its
// style sheet, no others, and asks nobody but this port.
HttpResponse PageHtml();

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_PAGE_PAGE_HTML_H_
