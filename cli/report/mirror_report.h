// What an edge says of its mirrors, in words and as JSON.
#ifndef SLIPSTREAM_CLI_REPORT_MIRROR_REPORT_H_
#define SLIPSTREAM_CLI_REPORT_MIRROR_REPORT_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "cli/terminal/json.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {

// Returns: the upload of "shop/17/".
std::string NameMirror(const v1::MirrorStatus& mirror);
// Says how far it is, and what waits since when. `clock_ms` is of its node.
std::string DescribeMirror(const v1::MirrorStatus& mirror, uint64_t clock_ms);

// Says which keys the resume of a stopped upload would delete at `edge`.
std::string DescribeDoomed(const v1::MirrorStatus& mirror, absl::string_view edge);

// Says where the hub keeps the `count` values that have lost their place in an upload.
std::string DescribeReplaced(const std::string& prefix, uint64_t count);
// Says what holds it up, and what to do; empty if nothing does.
std::string MirrorTask(const v1::MirrorStatus& mirror);
Json MirrorsJson(const google::protobuf::RepeatedPtrField<v1::MirrorStatus>& mirrors);

// Returns how long ago `then_ms` was, in words.
std::string TimeBetween(uint64_t then_ms, uint64_t now_ms);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REPORT_MIRROR_REPORT_H_
