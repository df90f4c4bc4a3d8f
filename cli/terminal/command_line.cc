#include "cli/terminal/command_line.h"

#include <unistd.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "CLI/CLI.hpp"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "base/arguments.h"
#include "base/error_reason.h"
#include "base/program_version.h"
#include "base/status_macros.h"
#include "base/suggest.h"
#include "cli/terminal/completion.h"
#include "cli/terminal/duration.h"
#include "cli/terminal/endpoint.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/help.h"
#include "cli/terminal/logins.h"
#include "cli/terminal/session.h"
#include "cli/terminal/text.h"
#include "cli/terminal/unheard_input.h"

namespace slipstream::cli {
namespace {

// Returns the form that CLI11 wants of a function that checks an argument.
template <typename Parse>
std::function<std::string(const std::string&)> CheckedBy(Parse parse) {
  return [parse](const std::string& text) { return std::string(parse(text).status().message()); };
}

absl::StatusOr<OutputFormat> ParseFormat(absl::string_view text) {
  if (text == "table") return OutputFormat::kTable;
  if (text == "json") return OutputFormat::kJson;
  if (text == "raw") return OutputFormat::kRaw;
  return absl::InvalidArgumentError(
      absl::StrCat(Quote(text), " is not a format; write table, json or raw"));
}

// Returns the arguments as CLI11 understands them, with "help X" as "X --help", and "keys" and
// "version", which are no commands, as what they mean.
std::vector<std::string> Normalize(const std::vector<std::string>& arguments) {
  std::vector<std::string> words = base::SplitEmptyValues(arguments);
  if (words.empty()) return words;
  if (words.front() == "help") {
    words.erase(words.begin());
    words.push_back("--help");
  } else if (words.front() == "version") {
    words.front() = "--version";
  } else if (words.front() == "keys") {
    words.front() = "scan";
    words.insert(words.begin() + 1, "--keys-only");
  }
  return words;
}

constexpr absl::string_view kEndpointFlag = "--endpoint";

struct Synonym {
  absl::string_view word;
  absl::string_view meant;
};

// What people write who know other tools, too far from ours for a suggestion by spelling.
constexpr Synonym kSynonyms[] = {
    {"demo", "slipstreamd demo"},
    {"serve", "slipstreamd"},
    {"start", "slipstreamd"},
    {"-e", "--endpoint"},
    {"backup", "snapshot"},
    {"decr", "incr KEY -1"},
    {"dump", "scan"},
    {"exists", "get"},
    {"expire", "touch"},
    {"health", "status"},
    {"load", "import"},
    {"nodes", "members"},
    {"ping", "status"},
    {"restore", "snapshot"},
    {"stats", "status"},
    {"--address", "--endpoint"},
    {"--host", "--endpoint"},
    {"--port", "--endpoint"},
    {"--server", "--endpoint"},
    {"--cert", "--tls-dir"},
    {"--cacert", "--tls-dir"},
    {"--tls", "--tls-dir"},
    {"--format", "--output"},
    {"--json", "--output json"},
};

std::string FindMeant(const std::string& word, const std::vector<std::string>& candidates) {
  for (const Synonym& synonym : kSynonyms) {
    if (synonym.word == word) return std::string(synonym.meant);
  }
  return base::Suggest(absl::AsciiStrToLower(word), candidates);
}

// Returns "save, list or verify"; nothing if `command` has no actions.
std::string ActionsOf(const CLI::App& command) {
  const std::vector<const CLI::App*> actions = command.get_subcommands({});
  std::string text;
  for (const CLI::App* action : actions) {
    if (!text.empty()) text += action == actions.back() ? " or " : ", ";
    text += action->get_name();
  }
  return text;
}

// Returns each variable as NAME=VALUE.
std::vector<std::string> Environment() {
  std::vector<std::string> variables;
  for (char** variable = environ; *variable != nullptr; ++variable) {
    variables.emplace_back(*variable);
  }
  return variables;
}

std::function<void(const std::string&)> NoteOfLevelAtEdge(std::ostream& error) {
  return [&error, said = std::make_shared<std::once_flag>()](const std::string& endpoint) {
    std::call_once(*said, [&] {
      error << "slipctl: note: " << endpoint
            << " is an edge, so levels and locks leave out its hub and all other edges\n";
    });
  };
}

}  // namespace

CommandLine::CommandLine()
    : environment_(Environment()),
      app_("slipctl is the command-line client of Slipstream.", "slipctl") {
  app_.require_subcommand(0, 1);
  app_.option_defaults()->multi_option_policy(CLI::MultiOptionPolicy::TakeLast);
  app_.set_help_flag("-h,--help", "Show this help, or a command's");
  app_.set_version_flag("-V,--version", absl::StrCat("slipctl ", base::kProgramVersion),
                        "Show the version");
  app_.add_option("--endpoint", endpoint_text_,
                  absl::StrCat("Nodes to connect to, in failover order\n(default ",
                               kEndpointDefault, ", or $", kEndpointVariable, ")"))
      ->type_name("HOST:PORT,...")
      ->envname(std::string(kEndpointVariable))
      ->check(CheckedBy(ParseEndpoints));
  app_.add_option("--tls-dir", tls_directory_,
                  absl::StrCat("Client certificate directory, from slipctl cert\n(default $",
                               kTlsDirectoryVariable, "; without one nothing is encrypted)"))
      ->type_name("DIR")
      ->envname(std::string(kTlsDirectoryVariable))
      ->check(base::WhyNoValue);
  app_.add_option("-o,--output", format_text_, "table, json or raw (default table)")
      ->type_name("FORMAT")
      ->check(CheckedBy(ParseFormat));
  app_.add_option("--timeout", timeout_text_,
                  "Timeout, such as 500ms, 2s or 1m\n"
                  "(default 2s; serial: 5s; wait: 30s; count, snapshot: 10m)")
      ->type_name("DURATION")
      ->check(CheckedBy(ParseDuration));
}

CLI::App& CommandLine::Add(const CommandSpec& spec, Command run) {
  return AddTo(app_, spec, std::move(run));
}

CLI::App& CommandLine::AddWithActions(const CommandSpec& spec) {
  return Add(spec, [this](Session&) {
    return UsageError(absl::StrCat("say what to do: ", ActionsOf(*Chosen()->app)));
  });
}

CLI::App& CommandLine::AddAction(CLI::App& command, const CommandSpec& spec, Command run) {
  return AddTo(command, spec, std::move(run));
}

CLI::App& CommandLine::AddTo(CLI::App& parent, const CommandSpec& spec, Command run) {
  CLI::App* app = parent.add_subcommand(spec.name, spec.help.summary);
  for (const std::string& alias : spec.aliases) app->alias(alias);
  app->set_help_flag();
  app->fallthrough();
  entries_.push_back({spec, std::move(run), app});
  return *app;
}

ExitCode CommandLine::Run(const std::vector<std::string>& arguments, const Streams& streams) {
  if (!arguments.empty() && arguments.front() == kCompleteCommand) {
    streams.out << Completions(app_, absl::MakeConstSpan(arguments).subspan(1)) << std::flush;
    return ExitCode::kOk;
  }
  given_ = arguments;
  for (const std::string& variable : environment_) {
    if (absl::StartsWith(variable, kEndpointVariable)) given_.push_back(variable);
  }
  std::vector<std::string> words = Normalize(arguments);
  CutTail(words);
  MoveActionUp(words);
  // CLI11 takes its arguments from the back.
  std::reverse(words.begin(), words.end());
  try {
    app_.parse(std::move(words));
  } catch (const CLI::CallForHelp&) {
    streams.out << HelpForChosen() << std::flush;
    return ExitCode::kOk;
  } catch (const CLI::CallForVersion& version) {
    // Else `put KEY VALUE --version V` would store nothing, and end as if it had.
    if (Chosen() != nullptr) {
      return ReportUsage(
          "--version is not a flag of this command; slipctl --version shows the version", streams);
    }
    streams.out << version.what() << "\n" << std::flush;
    return ExitCode::kOk;
  } catch (const CLI::ParseError& error) {
    std::string message = ExplainParseError(error);
    const bool is_given = std::any_of(arguments.begin(), arguments.end(), [](const auto& word) {
      return absl::StartsWith(word, kEndpointFlag);
    });
    if (!is_given && absl::StartsWith(message, kEndpointFlag)) {
      message.replace(0, kEndpointFlag.size(), kEndpointVariable.data(), kEndpointVariable.size());
    }
    return ReportUsage(message, streams);
  }
  if (Chosen() == nullptr) {
    streams.error << HelpForChosen();
    return ExitCode::kUsage;
  }
  const ParsedLine line{.program = app_, .command = *Chosen()->app, .words = arguments};
  if (const absl::Status heard = CheckAllIsHeard(line); !heard.ok()) {
    return ReportUsage(heard.message(), streams);
  }
  for (const std::string& note : NoteUnheard(line, Environment())) {
    streams.error << "slipctl: " << WithoutLogins(note, given_) << "\n";
  }
  return RunChosen(streams);
}

CommandLine::Words::iterator CommandLine::SkipFlags(Words::iterator begin, Words::iterator end,
                                                    const CLI::App* command) const {
  std::vector<const CLI::App*> owners;
  if (command != nullptr) owners = command->get_subcommands({});
  owners.push_back(&app_);
  while (begin != end && absl::StartsWith(*begin, "-")) {
    const bool has_value = std::any_of(owners.begin(), owners.end(), [&](const CLI::App* owner) {
      const CLI::Option* const flag = owner->get_option_no_throw(*begin);
      return flag != nullptr && flag->get_items_expected_max() > 0;
    });
    if (++begin != end && has_value) ++begin;
  }
  return begin;
}

void CommandLine::MoveActionUp(Words& words) const {
  const auto name = SkipFlags(words.begin(), words.end(), nullptr);
  if (name == words.end()) return;
  for (const CLI::App* command : app_.get_subcommands({})) {
    if (!command->check_name(*name) || command->get_subcommands({}).empty()) continue;
    const auto action = SkipFlags(name + 1, words.end(), command);
    if (action != words.end()) std::rotate(name + 1, action, action + 1);
  }
}

// CLI11 cannot hand words on as they are: it takes "[a,b]" for a list of two.
void CommandLine::CutTail(std::vector<std::string>& words) {
  const auto dashes = std::find(words.begin(), words.end(), "--");
  if (dashes == words.end()) return;
  const auto name = SkipFlags(words.begin(), dashes, nullptr);
  for (const Entry& entry : entries_) {
    if (entry.spec.help.tail.empty() || !entry.app->check_name(*name)) continue;
    tail_.assign(dashes + 1, words.end());
    words.erase(dashes, words.end());
    return;
  }
}

ExitCode CommandLine::RunChosen(const Streams& streams) {
  absl::StatusOr<ExitCode> code = RunEntry(*Chosen(), streams);
  streams.out.flush();
  if (code.ok() && !streams.out) code = absl::UnknownError("cannot write to standard output");
  if (code.ok()) return *code;
  const absl::Status& status = code.status();
  if (IsUsageError(status)) return ReportUsage(status.message(), streams);
  const std::string reason = base::ReasonOf(status);
  streams.error << "slipctl: " << WithoutLogins(std::string(status.message()), given_)
                << (reason.empty() ? "" : absl::StrCat(" (", reason, ")")) << "\n";
  return ExitCodeOf(status);
}

absl::StatusOr<ExitCode> CommandLine::RunEntry(const Entry& entry, const Streams& streams) {
  Session session{
      .colors = streams.colors, .in = streams.in, .out = streams.out, .error = streams.error};
  const absl::string_view endpoints = endpoint_text_.empty() ? kEndpointDefault : endpoint_text_;
  SLIP_ASSIGN_OR_RETURN(session.nodes.endpoints, ParseEndpoints(endpoints));
  session.nodes.tls_directory = tls_directory_;
  session.nodes.on_level_at_edge = NoteOfLevelAtEdge(streams.error);
  session.tail = tail_;
  session.environment = environment_;
  session.timeout = entry.spec.timeout;
  if (!timeout_text_.empty()) {
    SLIP_ASSIGN_OR_RETURN(session.timeout, ParseDuration(timeout_text_));
    session.is_timeout_given = true;
  }
  if (!format_text_.empty()) {
    SLIP_ASSIGN_OR_RETURN(session.format, ParseFormat(format_text_));
  }
  if (session.format == OutputFormat::kRaw && !entry.spec.has_raw_output) {
    return UsageError("has no raw output; use -o table or -o json");
  }
  return entry.run(session);
}

const CommandLine::Entry* CommandLine::Chosen() const {
  const auto chosen = std::find_if(entries_.rbegin(), entries_.rend(),
                                   [](const Entry& entry) { return entry.app->parsed(); });
  return chosen == entries_.rend() ? nullptr : &*chosen;
}

std::string CommandLine::HelpForChosen() const {
  if (const Entry* entry = Chosen(); entry != nullptr) {
    return CommandHelpText({entry->app, &entry->spec.help}, app_);
  }
  std::vector<CommandWithHelp> commands;
  for (const Entry& entry : entries_) {
    if (entry.app->get_parent() == &app_) commands.push_back({entry.app, &entry.spec.help});
  }
  return ProgramHelp(app_, commands);
}

std::string CommandLine::ExplainParseError(const CLI::ParseError& error) const {
  // What was not understood is the likelier mistake, whatever else is missing because of it.
  const std::vector<std::string> unexpected = app_.remaining(/*recurse=*/true);
  if (!unexpected.empty()) return ExplainUnexpected(unexpected.front());
  if (dynamic_cast<const CLI::ArgumentMismatch*>(&error) != nullptr) {
    const absl::string_view text = error.what();
    return absl::StrCat(text.substr(0, text.find(':')), " needs a value");
  }
  const Entry* entry = Chosen();
  if (entry != nullptr && dynamic_cast<const CLI::RequiredError*>(&error) != nullptr) {
    return absl::StrCat(error.what(), "; write: ", UsageLine({entry->app, &entry->spec.help}));
  }
  return error.what();
}

std::string CommandLine::ExplainUnexpected(const std::string& word) const {
  const bool flag = absl::StartsWith(word, "-");
  const Entry* entry = Chosen();
  if (!flag && entry != nullptr) return ExplainUnexpectedArgument(word, *entry);
  std::vector<std::string> candidates;
  if (flag) {
    const auto add_flags = [&candidates](const CLI::App& app) {
      for (const CLI::Option* option : app.get_options()) {
        for (const std::string& name : option->get_lnames()) candidates.push_back("--" + name);
      }
    };
    if (entry != nullptr) add_flags(*entry->app);
    add_flags(app_);
  } else {
    for (const CLI::App* one : app_.get_subcommands({})) candidates.push_back(one->get_name());
  }
  const std::string name = word.substr(0, word.find('='));
  std::string text = absl::StrCat("unknown ", flag ? "flag " : "command ", Quote(name));
  if (const std::string meant = FindMeant(name, candidates); !meant.empty()) {
    absl::StrAppend(&text, "; did you mean ", Quote(meant), "?");
  } else if (flag && entry != nullptr) {
    absl::StrAppend(&text, "; if it is an argument, write -- before it");
  }
  return text;
}

std::string CommandLine::ExplainUnexpectedArgument(const std::string& word,
                                                   const Entry& entry) const {
  if (const std::string actions = ActionsOf(*entry.app); !actions.empty()) {
    return absl::StrCat(Quote(word), " is not ", actions);
  }
  const std::string text = absl::StrCat("unexpected argument ", Quote(word));
  if (!entry.spec.help.tail.empty()) {
    return absl::StrCat(text, "; write: ", UsageLine({entry.app, &entry.spec.help}));
  }
  const std::vector<CLI::Option*> options = entry.app->get_options();
  if (std::any_of(options.begin(), options.end(),
                  [](const CLI::Option* option) { return option->get_positional(); })) {
    return absl::StrCat(text, "; words that belong together need quotes around them");
  }
  if (ParseEndpoints(word).ok()) {
    return absl::StrCat(text, "; did you mean --endpoint ", word, "?");
  }
  return absl::StrCat(text, "; write it like: ", entry.spec.help.examples.front());
}

ExitCode CommandLine::ReportUsage(absl::string_view message, const Streams& streams) const {
  const Entry* entry = Chosen();
  const std::string program = FullName(entry == nullptr ? app_ : *entry->app);
  streams.error << program << ": " << WithoutLogins(std::string(message), given_)
                << "\nsee: " << program << " --help\n";
  return ExitCode::kUsage;
}

}  // namespace slipstream::cli
