#include "gateway/devices/server/seen_feed.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "core/base/hash.h"
#include "gateway/access/history/lasting.h"
#include "gateway/devices/server/connection.h"

namespace causeway::net {
namespace {

// The device that only the client's certificate names, on a listener that takes no logins by
// certificate. Empty: there is none.
std::string_view merely_certified_device(transport::Channel& channel) {
    return channel.certified() == nullptr ||
                   channel.listener().options.policy.schemes.has(auth::Scheme::kX509)
               ? std::string_view()
               : channel.certified()->key();
}

// Null: the client has shown none, or one that many devices with passwords or tokens may share.
const certs::ClientCertificate* own_certificate_of(std::string_view device,
                                                   transport::Channel& channel) {
    const transport::KeptCertificate* kept = channel.certificate();
    const identity::Membership* membership = channel.membership();
    const bool is_own = kept != nullptr &&
                        (membership == nullptr || membership->proof.scheme == auth::Scheme::kX509 ||
                         (kept->names_device && kept->name == device));
    return is_own ? &kept->trust : nullptr;
}

}  // namespace

SeenFeed::SeenFeed(io::Loop& loop, std::string node_name, std::uint64_t random, io::Task finished)
    : loop_(loop),
      node_name_(std::move(node_name)),
      finished_(std::move(finished)),
      reports_(hash64(node_name_, random)),
      send_timer_(loop,
                  [this] {
                      reports_.send(loop_.now_ms());
                      schedule();
                  }),
      sweep_timer_(loop, [this] { sweep(); }) {}

void SeenFeed::attach(Submitter& submitter, const transport::Slots<Connection>& connections,
                      identity::Memberships& memberships) {
    reports_.attach(submitter);
    memberships_ = &memberships;
    connections_ = &connections;
    sweep_timer_.start(kSweepEveryMs, kSweepEveryMs);
}

bool SeenFeed::sets_store_certificates() const {
    const auto catalogue = memberships_->known_catalogue();
    return catalogue != nullptr && catalogue->level >= kLevelOfShownCertificates;
}

void SeenFeed::note(Connection& connection, bool begins) {
    transport::Channel& channel = connection.channel();
    const identity::Membership* membership = channel.membership();
    const std::string_view key =
        membership != nullptr ? device_of(connection) : merely_certified_device(channel);
    if (key.empty() || (membership != nullptr && membership->proof.unregistered)) {
        return;
    }
    const MonoMs now = loop_.now_ms();
    if (const auto* own = own_certificate_of(key, channel);
        own != nullptr && sets_store_certificates()) {
        reports_.note(
            key, {own->fingerprint(), own->end_s(), begins ? std::optional(now) : std::nullopt},
            now);
    } else if (membership != nullptr) {
        reports_.note(key, now);
    }
    // A timer that runs is due no later than a new note is.
    if (!send_timer_.active()) {
        schedule();
    }
}

void SeenFeed::note(std::string_view device_key) {
    reports_.note(device_key, loop_.now_ms());
    if (!send_timer_.active()) {
        schedule();
    }
}

void SeenFeed::keep(const history::Note& note, std::uint32_t count) {
    const std::string_view key = note.name.empty() ? note.client_id : note.name;
    const bool is_proven = !note.device().empty();
    // The name of a device that was deleted, or erased, must not reach the log again.
    if (note.cause == history::Cause::kUnknownDevice ||
        (!is_proven && (note.kind != history::Kind::kRefused || !auth::parse_device_key(key)))) {
        return;
    }
    const auto catalogue = memberships_->known_catalogue();
    if (catalogue == nullptr || catalogue->level < kLevelOfDeviceHistory ||
        (!is_proven && catalogue->product(key.substr(0, key.find('/'))) == nullptr)) {
        return;
    }
    DeviceEvent event = history::lasting_event_of(note, node_name_, details_);
    event.last_ms = loop_.now_ms();
    event.count = count;
    reports_.note(key, event);
    if (!send_timer_.active()) {
        schedule();
    }
}

void SeenFeed::keep(Connection& connection, const history::Note& note, std::uint32_t count) {
    const identity::Membership* membership = connection.channel().membership();
    if (membership == nullptr || !membership->proof.unregistered) {
        keep(note, count);
    }
}

void SeenFeed::on_result(const CommandTag& tag, std::optional<ResultCode> code) {
    reports_.on_result(tag, code, loop_.now_ms());
    schedule();
}

void SeenFeed::stop() {
    reports_.hurry();
    schedule();
}

// The first slots fill first, and their devices were just noted, so the parts go downwards.
void SeenFeed::sweep() {
    sweep_part_ = (sweep_part_ + kSweepParts - 1) % kSweepParts;
    for (std::size_t slot = sweep_part_; slot < connections_->slot_count(); slot += kSweepParts) {
        Connection* connection = connections_->at(slot);
        if (connection != nullptr && connection->open() && connection->session().online()) {
            note(*connection);
        }
    }
}

void SeenFeed::schedule() {
    if (const MonoMs due = reports_.deadline(); due != 0) {
        send_timer_.start(due - std::min(due, loop_.now_ms()));
    } else if (reports_.hurries() && reports_.idle()) {
        finished_();
    }
}

}  // namespace causeway::net
