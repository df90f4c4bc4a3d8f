#include "cli/folder/manifest.h"

#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "cli/terminal/json.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

constexpr uint64_t kManifestFormat = 1;

bool IsFolderPath(const std::string& path) { return absl::EndsWith(path, "/"); }

std::string ModeText(FileMode mode) { return absl::StrFormat("%03o", mode); }

Json PathsByMode(const FileModes& modes) {
  Json json = Json::object();
  for (const auto& [path, mode] : modes) json[ModeText(mode)].push_back(path);
  return json;
}

FileMode MostCommon(const std::map<FileMode, size_t>& counts) {
  return absl::c_max_element(counts,
                             [](const auto& a, const auto& b) { return a.second < b.second; })
      ->first;
}

// Gives an empty value for one of another type, and notes that. Not thread-safe.
class JsonFields {
 public:
  uint64_t Number(const nlohmann::json& json) {
    return Expect(json.is_number_unsigned()) ? json.get<uint64_t>() : 0;
  }
  std::string Text(const nlohmann::json& json) {
    return Expect(json.is_string()) ? json.get<std::string>() : "";
  }
  std::vector<std::string> Texts(const nlohmann::json& json) {
    Expect(json.is_array());
    std::vector<std::string> texts;
    for (const nlohmann::json& each : json) texts.push_back(Text(each));
    return texts;
  }
  FileMode Mode(const nlohmann::json& json) {
    const std::optional<FileMode> mode = ParseMode(Text(json));
    return Expect(mode.has_value()) ? *mode : 0;
  }
  FileModes Modes(const nlohmann::json& paths_by_mode) {
    Expect(paths_by_mode.is_object());
    FileModes modes;
    for (const auto& [mode_text, paths] : paths_by_mode.items()) {
      const FileMode mode = Mode(mode_text);
      for (const std::string& path : Texts(paths)) modes[path] = mode;
    }
    return modes;
  }

  bool Expect(bool holds) { return is_ok_ = is_ok_ && holds; }
  bool is_ok() const { return is_ok_; }

 private:
  bool is_ok_ = true;
};

}  // namespace

ModeRules ModeRules::Of(const FileModes& modes) {
  std::map<FileMode, size_t> of_files = {{kPrivateFileMode, 0}};
  std::map<FileMode, size_t> of_folders = {{kPrivateFolderMode, 0}};
  for (const auto& [path, mode] : modes) ++(IsFolderPath(path) ? of_folders : of_files)[mode];
  ModeRules rules{.file = MostCommon(of_files), .folder = MostCommon(of_folders)};
  for (const auto& [path, mode] : modes) {
    if (rules.ModeOf(path) != mode) rules.others[path] = mode;
  }
  return rules;
}

FileMode ModeRules::ModeOf(const std::string& path) const {
  const auto other = others.find(path);
  if (!IsFolderPath(path)) return other == others.end() ? file : other->second;
  return (other == others.end() ? folder : other->second) | kPrivateFolderMode;
}

Folder ModeRules::ApplyTo(Files files) const {
  Folder result{.files = std::move(files)};
  for (const std::string& path : PathsOf(result.files)) result.modes[path] = ModeOf(path);
  return result;
}

std::optional<FileMode> ParseMode(absl::string_view text) {
  if (text.size() == 4) absl::ConsumePrefix(&text, "0");
  if (text.size() != 3 || text.find_first_not_of("01234567") != absl::string_view::npos)
    return std::nullopt;
  FileMode mode = 0;
  for (const char digit : text) mode = 8 * mode + static_cast<FileMode>(digit - '0');
  return mode;
}

std::string ToString(const Manifest& manifest) {
  return Line({{"format", kManifestFormat},
               {"number", manifest.number},
               {"applied_by", manifest.applied_by},
               {"applied_at", manifest.applied_at},
               {"message", manifest.message},
               {"changed", manifest.changed},
               {"file_count", manifest.file_count},
               {"digest", manifest.digest},
               {"file_mode", ModeText(manifest.modes.file)},
               {"folder_mode", ModeText(manifest.modes.folder)},
               {"other_modes", PathsByMode(manifest.modes.others)},
               {"removed_modes", PathsByMode(manifest.removed_modes)}});
}

absl::StatusOr<Manifest> ParseManifest(absl::string_view text) {
  // Json keeps the order of members, which takes long if they are many.
  auto json = nlohmann::json::parse(text.begin(), text.end(), nullptr, /*allow_exceptions=*/false);
  if (!json.is_object()) json = nlohmann::json::object();
  JsonFields fields;
  if (fields.Number(json["format"]) > kManifestFormat)
    return absl::UnimplementedError("the manifest has a later format: update slipctl");
  Manifest manifest{.number = fields.Number(json["number"]),
                    .applied_by = fields.Text(json["applied_by"]),
                    .applied_at = fields.Text(json["applied_at"]),
                    .message = fields.Text(json["message"]),
                    .changed = fields.Texts(json["changed"]),
                    .file_count = fields.Number(json["file_count"]),
                    .digest = fields.Text(json["digest"]),
                    .modes = {.file = fields.Mode(json["file_mode"]),
                              .folder = fields.Mode(json["folder_mode"]),
                              .others = fields.Modes(json["other_modes"])}};
  if (json.contains("removed_modes")) manifest.removed_modes = fields.Modes(json["removed_modes"]);
  if (fields.is_ok()) return manifest;
  return absl::FailedPreconditionError(absl::StrCat(
      kManifestPath, " is malformed, or has a mode beyond 0777; slipctl apply writes a new one"));
}

std::string DescribeVersion(const Manifest& manifest) {
  return Escape(absl::StrCat("version ", manifest.number, " by ", manifest.applied_by, " at ",
                             manifest.applied_at, manifest.message.empty() ? "" : ": ",
                             manifest.message));
}

}  // namespace slipstream::cli
