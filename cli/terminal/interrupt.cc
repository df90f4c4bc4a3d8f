#include "cli/terminal/interrupt.h"

#include <csignal>
#include <cstdlib>
#include <initializer_list>

namespace slipstream::cli {
namespace {

// A handler reaches nothing else.
volatile std::sig_atomic_t noted_signal = 0;

void Note(int signal) { noted_signal = signal; }

void HandleBy(void (*handler)(int)) {
  struct sigaction action = {};
  action.sa_handler = handler;
  action.sa_flags = SA_RESTART | SA_RESETHAND;
  for (const int signal : {SIGINT, SIGTERM}) {
    struct sigaction present = {};
    sigaction(signal, nullptr, &present);
    // A shell has a command in the background ignore what the terminal sends.
    if (present.sa_handler != SIG_IGN) sigaction(signal, &action, nullptr);
  }
}

}  // namespace

Interrupt::Interrupt() {
  noted_signal = 0;
  HandleBy(Note);
}

Interrupt::~Interrupt() { HandleBy(SIG_DFL); }

bool Interrupt::is_noted() const { return noted_signal != 0; }

int Interrupt::signal() const { return noted_signal; }

void Interrupt::Obey() const {
  HandleBy(SIG_DFL);
  std::raise(noted_signal);
  std::_Exit(128 + noted_signal);  // As a shell would say it, if the signal is blocked.
}

void Interrupt::End() const {
  HandleBy(SIG_DFL);
  if (is_noted()) Obey();
}

}  // namespace slipstream::cli
