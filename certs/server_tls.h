// A listener's TLS: its context, made anew when a file changes (a certificate, key, CA or
// revocation list), while connections go on. Called on the admin loop; reads files.
//
// Session tickets go on being good over such a change, unless it was one of whom we trust: then
// their keys are new, so that nobody comes back with a session from before without showing a
// certificate again. They are new in any case after 12 hours.
//
// With ServerTlsConfig::ticket_secret the keys follow from it, from whom we trust and from the
// time, in periods of 12 hours; those of the period before are still taken, so that nodes need not
// change at once. Whatever the keys: a client shows its certificate every 12 hours, and when that
// has ended.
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

class ServerTls {
public:
    // Called with each new context before it is used.
    using Prepare = void (*)(SslContext*);
    // `now_s`: seconds since 1970. `revocations`: those of the node; null: it has its own.
    static Result<ServerTls> open(ServerTlsConfig config, Prepare prepare, std::int64_t now_s,
                                  std::shared_ptr<Revocations> revocations = nullptr);
    // The same from `copies` of the files that were good before, also with a certificate that has
    // ended, while those of `config` are not good: refresh() tries these each time. `revocations`
    // has the copies of the lists.
    static Result<ServerTls> open_copies(ServerTlsConfig copies, ServerTlsConfig config,
                                         Prepare prepare, std::int64_t now_s,
                                         std::shared_ptr<Revocations> revocations);

    [[nodiscard]] const std::shared_ptr<SslContext>& context() const { return context_; }

    enum class Change : std::uint8_t {
        kNone,
        kContext,  // for new connections
        kTrust,    // ... and sessions under way must be looked at: see ClientCertificate
    };
    // Effect: looks at the files' dates and sizes and, if they are others or `always`, makes
    // context() anew. Where a certificate of our own is not good or has ended, the one before it
    // stays, and fault() says why; whom we trust, and the other certificates, change all the same.
    // On an error, also if there is nothing new but a fault(), context() stays as it was. The next
    // call tries again.
    Result<Change> refresh(std::int64_t now_s, bool always);
    [[nodiscard]] const std::string& fault() const { return fault_; }
    // Whether refresh() should be put off, because a large list is being read in the background.
    // Effect: begins that reading if the list has changed.
    [[nodiscard]] bool is_reading();
    // Whether the node has revocations or issuers that context() lacks.
    [[nodiscard]] bool has_new_lists() const;
    // Whether it shows a certificate that has not begun by this machine's clock.
    [[nodiscard]] bool is_early() const;

    // What an operator should know, a line each: lists that are due, CAs without one, certificates
    // that end within `days`, and what certs/doubts.h finds.
    [[nodiscard]] std::vector<std::string> warnings(std::int64_t now_s, int days) const;

private:
    ServerTls(ServerTlsConfig config, Prepare prepare, std::shared_ptr<Revocations> revocations);
    static Result<ServerTls> open_with(ServerTls made, bool of_copies, std::int64_t now_s);
    Result<> make(Shown shown, std::uint64_t trust, std::int64_t now_s);
    Result<> choose_ticket_keys(SslContext* context, std::uint64_t trust, std::int64_t now_s);
    [[nodiscard]] std::vector<std::string> files() const;
    [[nodiscard]] std::string stamps() const;
    [[nodiscard]] std::uint64_t trust_hash() const;

    ServerTlsConfig config_;
    Prepare prepare_;
    std::shared_ptr<Revocations> revocations_;
    std::uint64_t lists_version_ = 0;  // of revocations_, that context_ has
    std::shared_ptr<SslContext> context_;
    std::shared_ptr<const Shown> shown_;  // by context_
    std::string fault_;
    std::string stamps_;
    std::uint64_t trust_ = 0;
    TicketKeys ticket_keys_;
    std::int64_t ticket_keys_at_s_ = 0;
};

}  // namespace causeway::certs
