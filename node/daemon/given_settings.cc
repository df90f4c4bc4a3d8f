#include "node/daemon/given_settings.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "base/status_macros.h"

namespace slipstream::node {
namespace {

// The one option that a variable may hold and a file may not: it names the file.
constexpr absl::string_view kConfig = "config";

std::string LongNameOf(const CLI::Option* option) { return option->get_lnames().front(); }

bool IsList(const CLI::Option* option) { return absl::EndsWith(option->get_type_name(), ",..."); }

// Whether `option`, null if there is none, may be set where `setting` is.
bool IsSettable(const CLI::Option* option, const Setting& setting) {
  if (option == nullptr) return false;
  return option->get_configurable() || (setting.line == 0 && LongNameOf(option) == kConfig);
}

// Returns how people find `setting`, up to its value.
std::string PlaceOf(const Setting& setting) {
  if (setting.line == 0) return setting.origin;
  return absl::StrCat(setting.origin, ":", setting.line, ": ", setting.name);
}

// Returns the name of the option that an error of its value begins with: "--sync=interval: ...".
absl::string_view OptionBlamed(absl::string_view message) {
  if (!absl::ConsumePrefix(&message, "--")) return "";
  return message.substr(0, message.find_first_of(":= "));
}

}  // namespace

GivenSettings::GivenSettings(const CLI::App* app, FlagMeant flag_meant)
    : app_(app), flag_meant_(std::move(flag_meant)) {
  for (const CLI::Option* const option : app->get_options()) {
    if (option->count() == 0) continue;
    const std::string name = LongNameOf(option);
    settings_[name] = {
        .name = name,
        .value = IsList(option) ? absl::StrJoin(option->results(), ",") : option->results().back(),
        .origin = absl::StrCat("--", name)};
  }
}

void GivenSettings::AddVariables(const std::vector<std::string>& environment) {
  for (Setting& setting : SettingsOfEnvironment(environment)) {
    const CLI::Option* const option = app_->get_option_no_throw(absl::StrCat("--", setting.name));
    if (IsSettable(option, setting)) {
      settings_.emplace(setting.name, std::move(setting));
    } else {
      warnings_.push_back(SayUnknown(setting));
    }
  }
}

absl::Status GivenSettings::AddFile() {
  const Setting* const config = Find(kConfig);
  if (config == nullptr) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(std::vector<Setting> settings, ReadConfigFile(config->value));
  for (Setting& setting : settings) {
    const CLI::Option* const option = app_->get_option_no_throw(absl::StrCat("--", setting.name));
    if (!IsSettable(option, setting)) {
      faults_.push_back(SayUnknown(setting));
    } else if (setting.has_several_values && !IsList(option)) {
      faults_.push_back(absl::StrCat(PlaceOf(setting), ": takes one value, not a list"));
    } else {
      settings_.emplace(setting.name, std::move(setting));
    }
  }
  return absl::OkStatus();
}

std::string GivenSettings::SayUnknown(const Setting& setting) const {
  const std::string flag = flag_meant_(absl::StrCat("--", setting.name));
  const std::string text = absl::StrCat(PlaceOf(setting), ": there is no such option; ");
  if (flag.empty() || !IsSettable(app_->get_option_no_throw(flag), setting)) {
    return absl::StrCat(text, "`slipstreamd config print-default` lists them");
  }
  const std::string name(absl::StripPrefix(flag, "--"));
  return absl::StrCat(text, "did you mean ", setting.line == 0 ? VariableOf(name) : name, "?");
}

const Setting* GivenSettings::Find(absl::string_view name) const {
  const auto found = settings_.find(name);
  return found == settings_.end() ? nullptr : &found->second;
}

absl::Status GivenSettings::ApplyTo(CLI::App& app) const {
  for (const auto& [name, setting] : settings_) {
    CLI::Option* const option = app.get_option(absl::StrCat("--", name));
    // What is empty by itself may be said to be.
    if (setting.value.empty() && option->capture_default_str()->get_default_str().empty()) continue;
    try {
      option->add_result(setting.value)->run_callback();
    } catch (const CLI::ConversionError&) {  // All but the switches take any text.
      return absl::InvalidArgumentError(
          absl::StrCat("--", name, ": \"", setting.value, "\" must be true or false"));
    } catch (const CLI::ParseError& error) {
      return absl::InvalidArgumentError(error.what());
    }
  }
  return absl::OkStatus();
}

std::vector<DescribedSetting> GivenSettings::Describe(CLI::App& app) const {
  std::vector<DescribedSetting> settings;
  for (CLI::Option* const option : app.get_options()) {
    if (!option->get_configurable()) continue;
    DescribedSetting described{.setting = {.name = LongNameOf(option)},
                               .help = option->get_description()};
    if (const Setting* const given = Find(described.setting.name); given != nullptr) {
      described.setting = *given;
    }
    if (option->get_items_expected_max() == 0) {
      described.form = ValueForm::kSwitch;
      described.setting.value = option->count() > 0 && option->as<bool>() ? "true" : "false";
    } else {
      described.form = IsList(option) ? ValueForm::kList : ValueForm::kText;
      described.setting.value = option->capture_default_str()->get_default_str();
    }
    settings.push_back(std::move(described));
  }
  return settings;
}

bool GivenSettings::Blame(const absl::Status& error) {
  const auto wrong = settings_.find(OptionBlamed(error.message()));
  if (wrong == settings_.end()) return false;
  const std::string flag = absl::StrCat("--", wrong->first);
  const absl::string_view what = error.message().substr(flag.size());
  // What does not fit to a setting that is wrong itself may be right.
  if (std::none_of(blamed_flags_.begin(), blamed_flags_.end(),
                   [what](const std::string& blamed) { return absl::StrContains(what, blamed); })) {
    faults_.push_back(absl::StrCat(PlaceOf(wrong->second), what));
  }
  blamed_flags_.push_back(flag);
  settings_.erase(wrong);
  return true;
}

absl::Status GivenSettings::fault() const {
  if (faults_.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrJoin(faults_, "\n"));
}

}  // namespace slipstream::node
