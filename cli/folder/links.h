// Where the links of a folder lead, worked out without a disk.
#ifndef SLIPSTREAM_CLI_FOLDER_LINKS_H_
#define SLIPSTREAM_CLI_FOLDER_LINKS_H_

#include <set>
#include <string>

#include "cli/folder/folder.h"

namespace slipstream::cli {

// Returns the links that may lead out of the folder when that stands at the absolute path `top`,
// also by way of other links. One that goes round in a circle is among them.
std::set<std::string> FindOutsideLinks(const Links& links, const std::string& top);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_FOLDER_LINKS_H_
