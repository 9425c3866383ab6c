#include "cluster/sets/disk_watch.h"

#include <algorithm>

namespace causeway::node {
namespace {

constexpr MonoMs kLogAgainMs = 60'000;
constexpr std::uint64_t kScarceMarginBytesMax = 512U << 20;

std::string mib(std::uint64_t bytes) { return std::to_string(bytes >> 20U) + " MiB"; }

}  // namespace

std::optional<std::string> DiskWatch::update_free_space(std::optional<std::uint64_t> free_bytes,
                                                        const wal::WriterStatus& log, MonoMs now,
                                                        bool store_waits) {
    free_bytes_ = free_bytes.value_or(free_bytes_);
    // The shortage ends only at twice the reserve, so that the state does not flap.
    const bool little = free_bytes_ < (refusing_publishes_ ? reserve_bytes_ * 2 : reserve_bytes_);
    // The log can run out through a quota, or on a disk that was filled since the last measurement.
    const bool log_ends = !log.log.prepare_error.empty() &&
                          (log.stalled || log.log.free_reserve_bytes < wal_segment_bytes_ / 4);
    refusing_publishes_ = little || log_ends || store_waits;
    const std::uint64_t cushion = std::min(2 * reserve_bytes_, kScarceMarginBytesMax);
    nearly_full_ = refusing_publishes_ ||
                   free_bytes_ < reserve_bytes_ + (nearly_full_ ? 2 * cushion : cushion);
    if (refusing_publishes_ ? last_log_line_at_ && now - *last_log_line_at_ < kLogAgainMs
                            : !last_line_said_full_) {
        return std::nullopt;
    }
    last_line_said_full_ = refusing_publishes_;
    if (!refusing_publishes_) {
        return "there is room on the disk again, " + mib(free_bytes_) + ": publishes are taken";
    }
    last_log_line_at_ = now;
    const std::string why =
        little     ? "store.disk_reserve_bytes keeps " + mib(reserve_bytes_) +
                         " and ends this at twice as much"
        : log_ends ? "the write-ahead log gets no new segment (" + log.log.prepare_error + ")"
                   : "the store cannot write its files, as when a quota is used up";
    return "publishes and queue sends are refused for lack of disk space: " + mib(free_bytes_) +
           " are free, " + why + "; free space on the file system of the data directory";
}

}  // namespace causeway::node
