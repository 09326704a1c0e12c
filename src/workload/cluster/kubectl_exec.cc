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

}  // namespace

Result<CommandEnd> Kubectl::execute(const std::string& object, const std::string& container,
                                    const std::vector<std::string>& words, const Streams& streams) const {
  // A command with both streams must know where its input ends.
  const bool only_sends = streams.input && !streams.output;
  const std::string mark = to_hex(random_bytes(16));
  const std::string run_words =
      std::string("\"$@\"") + (streams.output ? "" : " >&2") + (streams.input ? "" : " </dev/null");
  Command call = command({"exec", object, "--quiet", "--container=" + container, "--stdin", "--", "sh", "-c",
                          only_sends ? kCountInputScript : run_words + kMarkEndScript, mark});
  call.words.insert(call.words.end(), words.begin(), words.end());
  return only_sends ? send_counted(call, streams) : receive_marked(call, streams, mark);
}

}  // namespace holdfast::workload
