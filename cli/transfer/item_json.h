// One key of a listing as JSON: what `scan -o json` prints and `export` writes.
#ifndef SLIPSTREAM_CLI_TRANSFER_ITEM_JSON_H_
#define SLIPSTREAM_CLI_TRANSFER_ITEM_JSON_H_

#include <cstdint>
#include <string>

#include "base/version.h"
#include "cli/terminal/json.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

base::Version VersionOf(const v1::Version& version);

// Returns "<hlc>-<actor>", as docs/slipctl.md has it.
std::string VersionText(const v1::Version& version);

// Adds "expires_at_ms"; what never expires does not say so.
void AddExpiry(uint64_t expires_at_ms, Json& json);

enum class ItemFields { kAll, kNoValue };

Json ItemJson(const v1::ScanResponse::Item& item, ItemFields fields);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TRANSFER_ITEM_JSON_H_
