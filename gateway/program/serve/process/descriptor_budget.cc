#include "gateway/program/serve/process/descriptor_budget.h"

#include <algorithm>

#include <spdlog/spdlog.h>

#include "cluster/members/cluster_view.h"

namespace causeway::root {

// Under a low limit every part shrinks, so that all of them take less than half of it.
DescriptorBudget::DescriptorBudget(const Config& config)
    : limit_(io::raise_descriptor_limit()), store_files_(share(config.node.store_files_max, 8)) {
    // A segment is open twice. Beside those that are full there are the current one and spares.
    const wal::LogOptions& log = config.node.log;
    const int log_files = share(2 * (log.bytes_max / log.segment_bytes + 4), 8);
    // The audit log, file sinks, backups, files that are read again, and the lookup of names.
    const int other_files = share(32, 32);
    const std::size_t peers = config.node.core ? control::kNodesMax : control::kCoreNodesMax;
    const bool links = !config.tls.link.certificate.empty() || !config.node.campus.name.empty();
    const int links_each_way = links ? share(peers, 64) : 0;
    reserve_ = {.files = store_files_ + log_files + other_files + links_each_way,
                .links = links_each_way,
                .api = share(64, 32),
                .requests = share(256, 16)};
    io::reserve_descriptors(limit_, reserve_);
}

int DescriptorBudget::share(std::uint64_t wanted, int parts) const {
    return static_cast<int>(std::min(wanted, static_cast<std::uint64_t>(limit_ / parts)));
}

void DescriptorBudget::tell_cap() const {
    const int kept = reserve_.total() + io::kept_from_clients();
    spdlog::info(
        "the limit of {} open files leaves room for about {} connections; {} are kept for the "
        "store, the log, links, sinks and the API",
        limit_, std::max(limit_ - kept - io::open_descriptors(), 0), kept);
}

void DescriptorBudget::tell_refusals(MonoMs now) {
    constexpr MonoMs kQuietMs = 60'000;
    const std::uint64_t refusals = io::sockets_refused();
    if (refusals == refusals_told_ || (told_at_ && now - *told_at_ < kQuietMs)) {
        return;
    }
    spdlog::warn(
        "{} connections were refused because the limit of {} open files is reached; raise it "
        "(ulimit -n, or LimitNOFILE of the service) and restart the hub",
        refusals - refusals_told_, limit_);
    refusals_told_ = refusals;
    told_at_ = now;
}

}  // namespace causeway::root
