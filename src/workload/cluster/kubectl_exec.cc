// `kubectl exec` can cut either stream short and still exit with 0 (kubernetes/kubernetes#124571,
// containerd/containerd#13934). A shell in the container therefore sends a receipt, and only that counts as the result.
#include <sstream>

#include "base/secret.h"
#include "workload/cluster/kubectl.h"

namespace holdfast::workload {
namespace {

constexpr int kNoReceipt = 125;
constexpr std::size_t kReceiptBytesMax = 64, kExitCodeDigits = 3;

/// Prints the command's exit code, and then the number of bytes that arrived.
constexpr const char* kCountInputScript = R"(exec 4>&1
{ tee /dev/fd/3 | { "$@" >&2 3>&- 4>&- && cat >/dev/null; echo "$?" >&4; }; } 3>&1 | wc -c)";
/// Follows the command. The shell stays until its input ends, so that its exit discards no output that is under way.
constexpr const char* kMarkEndScript = R"(; printf '%s%03d' "$0" "$?"; read -r unused; exit 0)";
/// Prints the output, the mark and the exit code. Once its input has ended, it adds the number of bytes that arrived.
constexpr const char* kDialogueScript = R"(exec 4>&1
{ tee /dev/fd/3 | { "$@" >&4 3>&- 4>&-; printf '%s%03d ' "$0" "$?" >&4; cat >/dev/null; }; } 3>&1 | wc -c)";

CommandEnd without_receipt(const CommandEnd& end) {
  return {kNoReceipt, end.messages + "\n[the command did not start, or its stream was cut short]"};
}

Result<CommandEnd> send_counted(const Command& call, const Streams& streams) {
  std::uint64_t sent = 0, arrived = 0;
  std::string receipt;
  Streams counted = streams;
  counted.input = [&](const ByteSink& sink) {
    return streams.input([&](ByteView bytes) {
      sent += bytes.size();
      return sink(bytes);
    });
  };
  counted.output = [&receipt](ByteView bytes) -> Result<void> {
    receipt += bytes.substr(0, kReceiptBytesMax - receipt.size());
    return {};
  };
  HF_TRY(CommandEnd end, stream_command(call, counted));
  std::istringstream numbers(receipt);
  numbers >> end.exit_code >> arrived;
  return numbers && (end.exit_code != 0 || arrived == sent) ? end : without_receipt(end);
}

Result<CommandEnd> receive_marked(const Command& call, const Streams& streams, const std::string& mark) {
  const std::size_t receipt_bytes = mark.size() + kExitCodeDigits;
  Bytes tail;
  const auto has_receipt = [&] { return tail.size() == receipt_bytes && tail.starts_with(mark); };
  Streams marked = streams;
  marked.may_close_input = has_receipt;
  marked.output = [&](ByteView bytes) -> Result<void> {
    if (tail.append(bytes).size() <= receipt_bytes) return {};
    const std::size_t data_bytes = tail.size() - receipt_bytes;
    if (streams.output) HF_CHECK(streams.output(ByteView(tail).substr(0, data_bytes)));
    tail.erase(0, data_bytes);
    return {};
  };
  HF_TRY(CommandEnd end, stream_command(call, marked));
  if (!has_receipt()) return without_receipt(end);
  std::istringstream digits(tail.substr(mark.size()));
  return digits >> end.exit_code ? end : without_receipt(end);
}

/// Holds back only what may be the start of the mark, so that a prompt reaches the caller.
Result<CommandEnd> relay_marked(const Command& call, const Streams& streams, const std::string& mark) {
  Bytes held;
  Streams marked = streams;
  marked.may_close_input = [&] { return held.size() >= mark.size() + kExitCodeDigits; };
  marked.output = [&](ByteView bytes) -> Result<void> {
    std::size_t end = held.append(bytes).find(mark);
    if (end == Bytes::npos) {
      end = held.size() - std::min(held.size(), mark.size());
      while (!mark.starts_with(ByteView(held).substr(end))) ++end;
    }
    HF_CHECK(streams.output(ByteView(held).substr(0, end)));
    held = held.substr(end, mark.size() + kReceiptBytesMax);
    return {};
  };
  HF_TRY(CommandEnd end, stream_command(call, marked));
  if (!marked.may_close_input()) return without_receipt(end);
  std::istringstream numbers(held.substr(mark.size()));
  std::uint64_t arrived = 0;
  numbers >> end.exit_code;
  if (streams.reads_caller) numbers >> arrived;
  return numbers && (end.exit_code != 0 || arrived == end.input_bytes) ? end : without_receipt(end);
}

/// `call` is a `kubectl exec` that lacks only its command. An image may have no shell.
Result<CommandEnd> execute_for_caller(Command call, const std::vector<std::string>& words, const Streams& streams) {
  Command probe = call;
  probe.words.insert(probe.words.end(), {"sh", "-ec", "command -v tee; command -v cat; command -v wc"});
  HF_TRY(const CommandEnd probed, stream_command(probe, {.stop = streams.stop, .caller = streams.caller}));
  const bool has_shell = probed.exit_code == 0;
  const std::string mark = "~" + to_hex(random_bytes(16));
  const std::string script = streams.reads_caller ? kDialogueScript : std::string("\"$@\" </dev/null") + kMarkEndScript;
  if (has_shell) call.words.insert(call.words.end(), {"sh", "-c", script, mark});
  call.words.insert(call.words.end(), words.begin(), words.end());
  if (has_shell) return relay_marked(call, streams, mark);
  HF_TRY(CommandEnd end, stream_command(call, streams));
  if (end.exit_code == 0) end.messages = "[without sh, tee, cat and wc in the image, a cut stream is not detected]";
  return end;
}

}  // namespace

Result<CommandEnd> Kubectl::execute(const std::string& object, const std::string& container,
                                    const std::vector<std::string>& words, const Streams& streams) const {
  Command call = command({"exec", object, "--quiet", "--container=" + container, "--stdin", "--"});
  if (streams.caller >= 0) return execute_for_caller(std::move(call), words, streams);
  // A command with both streams must know where its input ends.
  const bool only_sends = streams.input && !streams.output;
  const std::string mark = to_hex(random_bytes(16));
  const std::string run_words =
      std::string("\"$@\"") + (streams.output ? "" : " >&2") + (streams.input ? "" : " </dev/null");
  call.words.insert(call.words.end(), {"sh", "-c", only_sends ? kCountInputScript : run_words + kMarkEndScript, mark});
  call.words.insert(call.words.end(), words.begin(), words.end());
  return only_sends ? send_counted(call, streams) : receive_marked(call, streams, mark);
}

}  // namespace holdfast::workload
