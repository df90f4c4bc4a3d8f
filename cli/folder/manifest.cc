#include "cli/folder/manifest.h"

#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "cli/terminal/json.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

// The second only where the first will not do: for links or packed modes.
constexpr uint64_t kFirstManifestFormat = 1;
constexpr uint64_t kManifestFormat = 2;
constexpr size_t kModeDigitCount = 3;
constexpr size_t kListedModesBytesMax = 900 << 10;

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

absl::Status MalformedError() {
  return absl::FailedPreconditionError(absl::StrCat(
      kManifestPath, " is malformed, or has a mode beyond 0777; slipctl apply writes a new one"));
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

  Links Targets(const nlohmann::json& targets_by_path) {
    Expect(targets_by_path.is_object());
    Links links;
    for (const auto& [path, target] : targets_by_path.items()) links[path] = Text(target);
    return links;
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

void Manifest::Describe(const Folder& folder) {
  file_count = folder.files.size();
  digest = DigestOf(folder.files);
  empty_folders = EmptyFoldersOf(folder);
  links = folder.links;
  modes = ModeRules::Of(folder.modes);
  packed_modes.clear();
  if (Line(PathsByMode(modes.others)).size() <= kListedModesBytesMax) return;
  modes = {};
  for (const auto& [path, mode] : folder.modes) packed_modes += ModeText(mode);
}

absl::Status Manifest::Unpack(const Files& files) {
  if (packed_modes.empty()) return absl::OkStatus();
  FileModes unpacked = FolderOf(files).modes;
  if (packed_modes.size() != kModeDigitCount * unpacked.size()) return MalformedError();
  size_t offset = 0;
  for (auto& [path, mode] : unpacked) {
    const std::optional<FileMode> each = ParseMode(packed_modes.substr(offset, kModeDigitCount));
    if (!each.has_value()) return MalformedError();
    mode = *each;
    offset += kModeDigitCount;
  }
  modes = ModeRules::Of(unpacked);
  packed_modes.clear();
  return absl::OkStatus();
}

Folder Manifest::FolderOf(Files files) const {
  Folder folder = modes.ApplyTo(std::move(files));
  folder.links = links;
  std::set<std::string> folders;
  for (const std::string& path : empty_folders) AddFoldersAbove(path, folders);
  for (const auto& [path, target] : links) AddFoldersAbove(path, folders);
  for (const std::string& path : folders) folder.modes[path] = modes.ModeOf(path);
  return folder;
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
  const bool is_plain = manifest.links.empty() && manifest.packed_modes.empty();
  Json json = {{"format", is_plain ? kFirstManifestFormat : kManifestFormat},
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
               {"removed_modes", PathsByMode(manifest.removed_modes)}};
  if (!manifest.empty_folders.empty()) json["empty_folders"] = manifest.empty_folders;
  // Json would look for each name among those before it.
  if (!manifest.links.empty())
    json["links"] = Json::object_t(manifest.links.begin(), manifest.links.end());
  if (!manifest.packed_modes.empty()) json["packed_modes"] = manifest.packed_modes;
  return Line(json);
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
  if (json.contains("empty_folders")) {
    for (std::string& path : fields.Texts(json["empty_folders"]))
      manifest.empty_folders.insert(std::move(path));
  }
  if (json.contains("links")) manifest.links = fields.Targets(json["links"]);
  if (json.contains("packed_modes")) manifest.packed_modes = fields.Text(json["packed_modes"]);
  if (fields.is_ok()) return manifest;
  return MalformedError();
}

std::string DescribeVersion(const Manifest& manifest) {
  return Escape(absl::StrCat("version ", manifest.number, " by ", manifest.applied_by, " at ",
                             manifest.applied_at, manifest.message.empty() ? "" : ": ",
                             manifest.message));
}

}  // namespace slipstream::cli
