// The TLS between nodes: its contexts, made anew when a file changes (the node's certificate or
// key, the CAs, a revocation list), while links go on. Called on the admin loop; reads files.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "certs/context.h"
#include "certs/revocations.h"
#include "core/base/result.h"

namespace causeway::certs {

struct Shown;

class PeerTls {
public:
    // `revocations`: those of the node; null: it has its own.
    static Result<PeerTls> open(PeerTlsConfig config,
                                std::shared_ptr<Revocations> revocations = nullptr);
    // As ServerTls::open_copies().
    static Result<PeerTls> open_copies(PeerTlsConfig copies, PeerTlsConfig config,
                                       std::shared_ptr<Revocations> revocations);

    [[nodiscard]] const PeerContexts& contexts() const { return contexts_; }

    enum class Change : std::uint8_t {
        kNone,
        kContexts,  // for new links
        kTrust,     // ... and links under way must be looked at: see ClientCertificate
    };
    // As ServerTls::refresh().
    Result<Change> refresh(bool always);
    [[nodiscard]] const std::string& fault() const { return fault_; }
    // As those of ServerTls.
    [[nodiscard]] bool is_reading();
    [[nodiscard]] bool is_early() const;

    // What an operator should know, a line each: certificates that end within `days`,
    // lists that are late, and what certs/doubts.h finds.
    [[nodiscard]] std::vector<std::string> warnings(std::int64_t now_s, int days) const;

    // Why other nodes with the same CAs and list would refuse this one, whose name is `name`.
    [[nodiscard]] Result<> check_fit(const std::string& name) const;

private:
    PeerTls(PeerTlsConfig config, std::shared_ptr<Revocations> revocations);
    static Result<PeerTls> open_with(PeerTls made, bool of_copies);
    Result<> make(Shown shown, std::uint64_t trust);
    [[nodiscard]] std::uint64_t trust_hash() const;
    [[nodiscard]] std::vector<std::string> files() const;

    PeerTlsConfig config_;
    std::shared_ptr<Revocations> revocations_;
    std::uint64_t lists_version_ = 0;  // of revocations_, that contexts_ have
    PeerContexts contexts_;
    std::shared_ptr<const Shown> shown_;  // by contexts_
    std::string fault_;
    std::string stamps_;
    std::uint64_t trust_ = 0;
};

}  // namespace causeway::certs
