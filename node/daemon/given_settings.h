// GivenSettings: what flags, environment variables and a configuration file say of the options that
// a CLI11 app declares. The flag counts before the variable, and that before the file.
//
// It gathers all faults, so that people can mend them in one go. What the options are, and what
// they may hold, it does not know: daemon_flags.h.
#ifndef SLIPSTREAM_NODE_DAEMON_GIVEN_SETTINGS_H_
#define SLIPSTREAM_NODE_DAEMON_GIVEN_SETTINGS_H_

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "node/daemon/config_sources.h"

namespace CLI {
class App;
}  // namespace CLI

namespace slipstream::node {

enum class ValueForm { kText, kList, kSwitch };

// An option that a configuration file may hold: what its flag declares, and what is said of it.
struct DescribedSetting {
  Setting setting;
  ValueForm form = ValueForm::kText;
  std::string help;  // Lines of text, the last one without its end.
};

// Not thread-safe.
class GivenSettings {
 public:
  // Returns the flag that a word like "--port" was probably meant to be; empty if none was.
  using FlagMeant = std::function<std::string(const std::string& word)>;

  // Takes what the command line has told `app`, which must outlive this object.
  GivenSettings(const CLI::App* app, FlagMeant flag_meant);

  // Takes the variables of `environment`, each NAME=VALUE. Those that look like an option and are
  // none are worth a warning, not a fault: others may use the name.
  void AddVariables(const std::vector<std::string>& environment);
  // Takes the file that the option "config" names, if it does. Not OK if it cannot be read at all.
  absl::Status AddFile();

  // Returns what is said of an option; null if nobody speaks of it.
  const Setting* Find(absl::string_view name) const;

  // Lets the flags of `app`, which took nothing yet, take what is given. INVALID_ARGUMENT,
  // beginning with the flag, if one cannot hold it.
  absl::Status ApplyTo(CLI::App& app) const;
  // Returns what the options of `app` hold after that, in the order of its help.
  std::vector<DescribedSetting> Describe(CLI::App& app) const;

  // Notes `error`, which begins with a flag, as a fault of who set that; and forgets the setting,
  // so that the next fault comes to light. Returns false if nobody did.
  bool Blame(const absl::Status& error);

  // INVALID_ARGUMENT with a line for each fault; OK if there is none.
  absl::Status fault() const;
  const std::vector<std::string>& warnings() const { return warnings_; }

 private:
  std::string SayUnknown(const Setting& setting) const;

  const CLI::App* const app_;
  const FlagMeant flag_meant_;
  std::map<std::string, Setting, std::less<>> settings_;  // By the name of the option.
  std::vector<std::string> blamed_flags_;
  std::vector<std::string> faults_;
  std::vector<std::string> warnings_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_DAEMON_GIVEN_SETTINGS_H_
