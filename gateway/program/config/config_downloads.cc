// The section "downloads" of the configuration.
#include "core/curl/url.h"
#include "gateway/program/config/config_section.h"

namespace causeway::root {

std::string read_downloads(const Json& json, net::DownloadOptions& out) {
    constexpr std::size_t kUrlBytesMax = 256;
    Section section(json, "downloads");
    section.text("url", out.url,
                 "The start of the URLs that a job gives to its devices, such as "
                 "`https://hub.example.com:8883`. By default it is the address of [one of the "
                 "listeners](../devices/firmware.md#the-address-in-the-url) of the node that "
                 "starts the job. Set it on all nodes of a cluster, behind a load balancer, and "
                 "in a container. A job keeps the value that it was started with.");
    if (out.url.ends_with('/')) {
        out.url.pop_back();
    }
    const auto url = curl::parse_url(out.url);
    if (!out.url.empty() && (!url || url->path != "/" || out.url.size() > kUrlBytesMax ||
                             out.url.find_first_of("?#@\"\\ ") != std::string::npos)) {
        section.fault("url",
                      "must be a scheme, a host and perhaps a port, such as "
                      "https://hub.example.com:8883");
    }
    section.number("bytes_rate_max", out.bytes_rate_max, 0, kTiB,
                   "The bytes of files that the node sends per second, by HTTP and MQTT "
                   "together. Downloads share them equally. Keep it well below the speed of the "
                   "network, which messages and replication need too. While the node is short of "
                   "processor time, it sends half as much. 0 means no limit.");
    section.number("cache_bytes_max", out.cache_bytes_max, 4 * kMiB, kTiB,
                   "The memory for the parts of files that were sent last. Other parts are read "
                   "from their set again.");
    section.number("connections_max", out.connections_max, 1, 1'000'000,
                   "How many connections get a file by HTTP at once. Each holds up to 128 KiB "
                   "while its device is slow. Further requests get 503 with `Retry-After`.");
    section.seconds("stall_timeout_s", out.stall_timeout_ms, 1, 86'400,
                    "An HTTP connection is closed when it has taken less than about 128 KiB of "
                    "its file in this time. The device can go on with a range.");
    return section.done();
}

}  // namespace causeway::root
