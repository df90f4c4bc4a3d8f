#include "cli/folder/declared_modes.h"

#include <cstddef>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "base/status_macros.h"
#include "cli/folder/exclusion.h"
#include "cli/folder/manifest.h"
#include "cli/terminal/text.h"
#include "cli/transfer/text/text_decoder.h"

namespace slipstream::cli {
namespace {

constexpr FileMode kPlainMode = 0644;
constexpr FileMode kExecutableMode = 0755;
constexpr FileMode kOwnerReads = 0400;
constexpr FileMode kOwnerExecutes = 0100;
constexpr FileMode kOthersWrite = 0002;
constexpr FileMode kGroupWrites = 0020;

struct ModeLine {
  bool Matches(const std::string& path) const {
    return pattern.has_value() ? path != kTopPath && pattern->Matches(path) : path == kTopPath;
  }

  size_t number = 0;
  std::optional<Exclusion> pattern;  // None for the top.
  FileMode mode = 0;
  bool is_used = false;
};

absl::StatusOr<std::string> DecodeText(absl::string_view bytes) {
  SLIP_ASSIGN_OR_RETURN(const DetectedEncoding found, DetectEncoding(bytes));
  TextDecoder decoder(found.encoding);
  std::string text;
  SLIP_RETURN_IF_ERROR(decoder.Decode(bytes.substr(found.mark_bytes), text));
  SLIP_RETURN_IF_ERROR(decoder.Finish());
  return absl::StrReplaceAll(text, {{"\r\n", "\n"}, {"\r", "\n"}, {"\t", " "}, {"\u00a0", " "}});
}

// `line` is stripped, and no comment.
absl::StatusOr<ModeLine> ParseModeLine(absl::string_view line) {
  if (!IsUtf8(line)) return absl::InvalidArgumentError("is no text in UTF-8");
  line = absl::StripTrailingAsciiWhitespace(line.substr(0, line.find(" #")));
  const size_t gap = line.rfind(' ');
  const std::optional<FileMode> mode =
      gap == absl::string_view::npos ? std::nullopt : ParseMode(line.substr(gap + 1));
  if (!mode.has_value() || (*mode & kOwnerReads) == 0) {
    return absl::InvalidArgumentError(
        "needs a pattern, and then a mode from 400 to 777, as in: *.key 600");
  }
  absl::string_view pattern = absl::StripTrailingAsciiWhitespace(line.substr(0, gap));
  if (pattern.size() > 2 && pattern.front() == '"' && pattern.back() == '"')
    pattern = pattern.substr(1, pattern.size() - 2);
  else if (pattern.find_first_of(" {") != absl::string_view::npos)
    return absl::InvalidArgumentError("must have one pattern; quote a name with spaces or braces");
  if (absl::StartsWith(pattern, "!"))
    return absl::InvalidArgumentError("begins with !; give those paths a later line instead");
  const bool is_top = pattern == "." || pattern == "./" || pattern == "/";
  return ModeLine{.pattern = is_top ? std::nullopt : std::optional<Exclusion>(pattern),
                  .mode = *mode};
}

absl::StatusOr<std::vector<ModeLine>> ParseModeLines(absl::string_view bytes) {
  const absl::StatusOr<std::string> text = DecodeText(bytes);
  std::vector<std::string> faults;
  if (!text.ok()) faults.emplace_back(text.status().message());
  const std::vector<std::string> texts = absl::StrSplit(text.value_or(""), '\n');
  std::vector<ModeLine> lines;
  for (size_t index = 0; index < texts.size(); ++index) {
    const absl::string_view each = absl::StripAsciiWhitespace(texts[index]);
    if (each.empty() || each.front() == '#') continue;
    absl::StatusOr<ModeLine> line = ParseModeLine(each);
    if (line.ok()) {
      lines.emplace_back(*std::move(line)).number = index + 1;
    } else {
      faults.push_back(
          absl::StrCat("line ", index + 1, ", ", Quote(each), ", ", line.status().message()));
    }
  }
  SLIP_RETURN_IF_ERROR(
      RefuseFaults(absl::StrCat("nothing was changed, as ", kModesPath, " is wrong"), faults));
  return lines;
}

std::optional<FileMode> DeclaredModeOf(const std::string& path, std::vector<ModeLine>& lines) {
  std::optional<FileMode> mode;
  for (ModeLine& line : lines) {
    if (!line.Matches(path)) continue;
    line.is_used = true;
    mode = IsFolderPath(path) ? FolderModeFor(line.mode) : line.mode;
  }
  return mode;
}

absl::Status Declare(Source& source) {
  Folder& folder = source.folder;
  SLIP_ASSIGN_OR_RETURN(std::vector<ModeLine> lines,
                        ParseModeLines(folder.files.at(kModesPath).bytes()));
  // The checkout has given that file what it gives to all.
  const FileMode usual = folder.modes.at(kModesPath);
  folder.files.erase(kModesPath);
  folder.modes.erase(kModesPath);
  source.declares_modes = true;
  std::vector<std::string> undeclared;
  for (auto& [path, mode] : folder.modes) {
    if (const std::optional<FileMode> declared = DeclaredModeOf(path, lines)) {
      mode = *declared;
      continue;
    }
    if ((ReadingBitsOf(path) & FolderModeFor(usual) & ~mode) != 0)
      undeclared.push_back(absl::StrFormat("%s %03o", Escape(path), mode));
    mode = (mode & kOwnerExecutes) != 0 ? kExecutableMode : kPlainMode;
    if (IsPrivate(kModesPath, usual) && !IsFolderPath(path)) source.maybe_private.insert(path);
  }
  for (const ModeLine& line : lines) {
    if (!line.is_used)
      source.notes.push_back(
          absl::StrCat("line ", line.number, " of ", kModesPath, " matches nothing yet"));
  }
  return RefuseFaults(
      absl::StrCat("nothing was changed, as paths are private here, and would not be on the hosts; "
                   "run chmod if a umask has done that, or else give each a line in ",
                   kModesPath),
      undeclared);
}

// To pass such a file over would leave private files readable.
absl::Status RefuseLookalikes(const Folder& checkout) {
  const auto is_alike = [](const std::string& path) {
    const std::string name = absl::AsciiStrToLower(path.substr(path.rfind('/') + 1));
    const absl::string_view stem = absl::StripSuffix(absl::StripPrefix(name, "."), ".txt");
    return stem == "slipstream-modes" || stem == "slipstream_modes";
  };
  std::vector<std::string> faults;
  for (const auto& [path, content] : checkout.files) {
    if (path != kModesPath && is_alike(path)) faults.push_back(Quote(path));
  }
  for (const auto& [path, target] : checkout.links) {
    if (is_alike(path)) faults.push_back(Quote(path) + " is a link");
  }
  return RefuseFaults(
      absl::StrCat("nothing was changed: only a file ", kModesPath,
                   " at the top of the applied folder declares modes; move or exclude"),
      faults);
}

// A checkout under the umask 0 has not asked for that.
void DropWritingOfOthers(Source& source) {
  std::set<std::string> paths;
  for (auto& [path, mode] : source.folder.modes) {
    if ((mode & kOthersWrite) == 0) continue;
    mode &= ~(kOthersWrite | kGroupWrites);
    paths.insert(path);
  }
  if (paths.empty()) return;
  source.notes.push_back(absl::StrCat("every user may write to ", NamePaths(paths),
                                      " here, but only the owner on the hosts; ", kModesPath,
                                      " can declare other modes"));
}

}  // namespace

absl::StatusOr<Source> SettleModes(Folder checkout) {
  SLIP_RETURN_IF_ERROR(RefuseLookalikes(checkout));
  Source source{.folder = std::move(checkout)};
  if (source.folder.files.contains(kModesPath)) {
    SLIP_RETURN_IF_ERROR(Declare(source));
  } else {
    DropWritingOfOthers(source);
  }
  return source;
}

}  // namespace slipstream::cli
