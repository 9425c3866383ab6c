// The TLS of the links to other nodes, or to the other campus: read at the start, and again when
// its files change, on SIGHUP or when asked. Links that are open go on, unless a new CA file or
// revocation list no longer trusts their peer. A start with
// files that are not good takes copies of those before, if there are any. Main thread.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "certs/peer_tls.h"
#include "cluster/node/node.h"
#include "core/base/result.h"
#include "gateway/program/serve/files/kept_files.h"
#include "gateway/program/serve/files/standing.h"

namespace causeway::root {

class LinkTls {
public:
    enum class To : std::uint8_t { kNodes, kCampus };
    explicit LinkTls(To to = To::kNodes) : to_(to) {}

    // Effect: reads the files, if any are configured, into the options of the node. `kept` outlives
    // this.
    Result<> open(const certs::PeerTlsConfig& config, node::NodeOptions& options, KeptFiles& kept);

    // Effect: hands what has changed to the node; `always` reads the files whatever their dates
    // say. What cannot be read stays as it was, is told in the log once, and is tried again the
    // next time. `now_s`: seconds since 1970.
    void refresh(node::Node& node, std::int64_t now_s, bool always);
    // Nothing for a node alone.
    [[nodiscard]] std::vector<Standing> standings() const;

    // Effect: certificates that end soon go to the log.
    void warn(std::int64_t now_s) const;

private:
    void keep();
    void tell(std::string fault);
    void tell_misfit() const;

    To to_;
    const char* links_ = to_ == To::kNodes ? "links between nodes" : "link to the other campus";
    certs::PeerTlsConfig config_;
    std::string name_;  // of this node, or of its campus
    KeptFiles* kept_ = nullptr;
    std::optional<certs::PeerTls> tls_;                               // none: a node alone
    std::int64_t ends_s_ = std::numeric_limits<std::int64_t>::max();  // its certificate
    std::string fault_;  // why a start would not take the files; empty: it would
};

}  // namespace causeway::root
