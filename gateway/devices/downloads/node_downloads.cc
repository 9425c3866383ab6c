#include "gateway/devices/downloads/node_downloads.h"

#include <algorithm>
#include <string_view>

#include "core/base/concat.h"

namespace causeway::downloads {

MonoMs Pacer::pay(std::uint64_t bytes, MonoMs now) {
    if (bytes_a_second_ == 0) {
        return 0;
    }
    const std::lock_guard lock(mutex_);
    bytes *= now < yields_until_ ? 2 : 1;
    paid_until_us_ = std::max(paid_until_us_, (now - std::min(now, kBurstMs)) * 1000) +
                     (bytes * 1'000'000 + bytes_a_second_ - 1) / bytes_a_second_;
    return paid_until_us_ / 1000;
}

void Pacer::on_timer(MonoMs due, MonoMs now) {
    if (now >= due + kLateMs) {
        const std::lock_guard lock(mutex_);
        yields_until_ = now + kYieldMs;
    }
}

void NodeDownloads::count_refusal(int status) {
    ++refusals.at(static_cast<std::size_t>(std::ranges::find(kRefusalStatuses, status) -
                                           kRefusalStatuses.begin()));
}

std::string NodeDownloads::metrics() const {
    std::string text;
    std::string_view name;
    const auto begin = [&](std::string_view metric, std::string_view help) {
        name = metric;
        append_all(text, "# HELP ", name, " ", help, "\n# TYPE ", name,
                   name.ends_with("_total") ? " counter\n" : " gauge\n");
    };
    const auto add = [&](std::uint64_t value, std::string_view labels = {}) {
        append_all(text, name, labels, " ", value, "\n");
    };
    begin("causeway_download_requests_total", "Requests of devices for a file or a part of one");
    add(http.requests, R"({protocol="http"})");
    add(mqtt.requests, R"({protocol="mqtt"})");
    begin("causeway_download_sent_bytes_total", "Bytes of files that were sent to devices");
    add(http.bytes, R"({protocol="http"})");
    add(mqtt.bytes, R"({protocol="mqtt"})");
    begin("causeway_download_refused_total", "Requests for a file that were refused or broken off");
    for (std::size_t i = 0; i < refusals.size(); ++i) {
        add(refusals.at(i), concat("{status=\"", kRefusalStatuses.at(i), "\"}"));
    }
    begin("causeway_download_stalled_total",
          "Connections that were closed because they took no more of a file");
    add(stalled);
    begin("causeway_download_connections", "Connections that get a file by HTTP now");
    add(connections);
    begin("causeway_download_block_reads_total",
          "Blocks of files that were not in the cache, and read from a set");
    add(block_reads);
    begin("causeway_download_cache_bytes", "Bytes of files in the cache");
    add(cache.bytes());
    return text;
}

}  // namespace causeway::downloads
