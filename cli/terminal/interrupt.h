// Interrupt: lets a command that is in the middle of something end in order when it is told to.
#ifndef SLIPSTREAM_CLI_TERMINAL_INTERRUPT_H_
#define SLIPSTREAM_CLI_TERMINAL_INTERRUPT_H_

namespace slipstream::cli {

// While one exists, the first SIGINT or SIGTERM is only noted; a second one ends the process as
// ever. There may be one at a time. Not thread-safe.
class Interrupt {
 public:
  Interrupt();
  ~Interrupt();
  Interrupt(const Interrupt&) = delete;
  Interrupt& operator=(const Interrupt&) = delete;

  bool is_noted() const;
  // The signal that was noted; 0 if none was.
  int signal() const;
  // Ends the process by the signal that was noted, as its parent expects.
  [[noreturn]] void Obey() const;
  // For a command that goes on: notes no more, and obeys what was noted. No signal is lost between.
  void End() const;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TERMINAL_INTERRUPT_H_
