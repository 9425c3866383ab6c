#include "cluster/link/handshake.h"

#include <algorithm>

#include "core/base/node_name.h"
#include "core/io/tls.h"

namespace causeway::link {
namespace {

constexpr std::string_view kNodePrefix = "node:";
constexpr std::size_t kHostBytesMax = 256;

std::string_view name_in(std::string_view cluster_id) {
    return cluster_id.substr(0, cluster_id.find(' '));
}

// Both sides log this, the refused one at most 200 bytes of it. A node that starts without its
// volume knows only the cluster's name, and so looks like a member of the cluster before.
std::string of_namesake(const LinkOptions& ours, const wire::Hello& theirs) {
    const auto is_refounded = [](std::string_view id) { return name_in(id) != id; };
    const std::string outsider = !is_refounded(ours.cluster_id)     ? ours.name
                                 : !is_refounded(theirs.cluster_id) ? theirs.name
                                                                    : "the older side";
    return " of this name, since one was recovered or grown: mount the volume of " + outsider +
           ", or else let it `causeway cluster join` with an empty data directory";
}

// No address that another node could dial.
bool is_any(std::string_view host) { return host.empty() || host == "0.0.0.0" || host == "::"; }

Place place_of(wire::Hello& hello) {
    const bool said = !is_any(hello.host) && hello.host.size() <= kHostBytesMax && hello.port > 0 &&
                      hello.port <= 65'535;
    return said ? Place{std::move(hello.host), static_cast<std::uint16_t>(hello.port)} : Place{};
}

tl::unexpected<Refusal> refuse(std::string why) {
    return tl::unexpected(Refusal{false, std::move(why)});
}

}  // namespace

tl::expected<Certified, Refusal> certified_name(const io::TlsSession* tls) {
    const auto peer = tls != nullptr ? tls->peer() : std::nullopt;
    if (!peer || !peer->verified) {
        return tl::unexpected(Refusal{true, "it has shown no certificate of the cluster's CA"});
    }
    if (!peer->common_name.starts_with(kNodePrefix) ||
        peer->common_name.size() == kNodePrefix.size()) {
        return tl::unexpected(Refusal{true, "its certificate (" + peer->subject +
                                                ") is not a node's: the CN must be node:<name>"});
    }
    return Certified{peer->common_name.substr(kNodePrefix.size()), io::trust_check_of(*tls)};
}

tl::expected<Remote, Refusal> check_hello(const LinkOptions& ours, std::string_view certified_name,
                                          std::string_view body) {
    auto hello = wire::decode_hello(body);
    if (!hello) {
        return refuse("its handshake is malformed");
    }
    const auto version = wire::negotiate(wire::kVersion, hello->version);
    if (!version) {
        return refuse("it speaks version " + std::to_string(hello->version) +
                      " of the frames and we from " + std::to_string(wire::kVersionMin) + " to " +
                      std::to_string(wire::kVersion));
    }
    if (!certifies_node(certified_name, hello->name)) {
        return refuse("it says another name than its certificate, which is " +
                      std::string(certified_name) + "'s");
    }
    if (hello->node_uuid == ours.node_uuid) {
        return refuse("it is this node itself, or has a copy of its data directory");
    }
    const bool joining = hello->cluster_id.empty() && hello->node_id == 0;
    if (!joining && !ours.cluster_id.empty() && hello->cluster_id != ours.cluster_id) {
        const bool namesake = name_in(hello->cluster_id) == name_in(ours.cluster_id);
        return refuse("it belongs to another cluster" +
                      (namesake ? of_namesake(ours, *hello) : ""));
    }
    return Remote{NodeId(hello->node_id),
                  std::move(hello->name),
                  hello->node_uuid,
                  hello->boot,
                  *version,
                  std::move(hello->features),
                  place_of(*hello),
                  NodeId(hello->relay_to)};
}

std::string hello_of(const LinkOptions& ours, std::uint16_t port, NodeId relay_to) {
    wire::Hello hello;
    hello.relay_to = relay_to.value();
    hello.cluster_id = ours.cluster_id;
    hello.node_uuid = ours.node_uuid;
    hello.node_id = ours.self.value();
    hello.boot = ours.boot;
    hello.name = ours.name;
    hello.features = ours.features;
    const Place own = ours.announced.port != 0 ? ours.announced : Place{ours.host, port};
    if (!is_any(own.host)) {
        hello.host = own.host;
        hello.port = own.port;
    }
    std::string frame;
    append(hello, frame);
    return frame;
}

bool both_relay(const LinkOptions& ours, const Remote& theirs) {
    return std::ranges::count(ours.features, kRelayFeature) != 0 &&
           std::ranges::count(theirs.features, kRelayFeature) != 0;
}

bool is_about_certificate(std::string_view tls_error) {
    return tls_error.find("certificate") != std::string_view::npos ||
           tls_error.find("unknown ca") != std::string_view::npos;
}

}  // namespace causeway::link
