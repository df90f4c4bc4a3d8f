// Links only if the compiler spells the symbol of a template as g++ did when it built Debian's
// Abseil: the library holds this constructor of Cord, and its header has no code for it.

#include <string>

#include "absl/strings/cord.h"

int main() { return absl::Cord(std::string("text")).size() == 4 ? 0 : 1; }
