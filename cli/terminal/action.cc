#include "cli/terminal/action.h"

#include "CLI/App.hpp"
#include "base/arguments.h"

namespace slipstream::cli {

void Arguments::AddPositional(const ArgumentSpec& spec, std::string* target) {
  app_.add_option(spec.name, *target, spec.help)->required();
}

void Arguments::AddOption(const ArgumentSpec& spec, std::string* target) {
  app_.add_option(spec.name, *target, spec.help)->type_name(spec.type)->check(base::WhyNoValue);
}

void Arguments::AddFlag(const ArgumentSpec& spec, bool* target) {
  app_.add_flag(spec.name, *target, spec.help);
}

}  // namespace slipstream::cli
