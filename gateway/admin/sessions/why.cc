#include "gateway/admin/sessions/why.h"

#include <algorithm>
#include <array>
#include <set>

#include <absl/strings/str_join.h>
#include <absl/strings/str_replace.h>

#include "core/base/one_line.h"
#include "core/message/device_history.h"
#include "gateway/access/auth/authenticate.h"
#include "gateway/access/history/wording.h"
#include "gateway/admin/sessions/connected_page.h"

namespace causeway::sessions {
namespace {

// So many ends, of which the last is so recent, are a pattern.
constexpr std::uint64_t kEndsOfPattern = 3;
constexpr std::uint64_t kPatternMs = 120'000;
constexpr std::size_t kNameInSentenceMax = 80;

std::string time_between(std::uint64_t from_ms, std::uint64_t to_ms) {
    const std::uint64_t s = to_ms > from_ms ? (to_ms - from_ms) / 1000 : 0;
    if (s < 120) {
        return std::to_string(s) + " s";
    }
    if (s < 7'200) {
        return std::to_string(s / 60) + " min";
    }
    return s < 172'800 ? std::to_string(s / 3'600) + " h" : std::to_string(s / 86'400) + " days";
}

// People paste the commands of a remedy into a shell, and strangers choose client ids.
std::string word_for_shell(const std::string& value) {
    const bool plain = std::all_of(value.begin(), value.end(), [](const char& c) {
        return c == '/' || auth::is_name({&c, 1});
    });
    return plain && value.size() <= history::kIdBytesMax && !value.starts_with('-') ? value : "ID";
}

// The name of a user may hold anything.
std::string key_for_shell(const std::string& key) {
    return auth::is_plain_key(key) ? key : "'" + absl::StrReplaceAll(key, {{"'", "'\\''"}}) + "'";
}

// Null: the client has no connect, disconnect or refusal.
const history::Event* last_change_in(const Events& events) {
    const auto found = std::find_if(events.begin(), events.end(), [](const history::Event& one) {
        return one.kind != history::Kind::kDenied;
    });
    return found == events.end() ? nullptr : &*found;
}

bool has_other_id(const history::Event& event, const std::string& client_id) {
    return !event.client_id.empty() && !event.client_id_cut && event.client_id != client_id;
}

// Whether the denial is of this connection, or has lately ended an earlier one with its client id.
bool concerns(const history::Event& denial, const Evidence::Live& live, std::uint64_t now_ms) {
    return !has_other_id(denial, live.client_id) &&
           (denial.time_ms >= live.since_ms ||
            (denial.kind == history::Kind::kDisconnected && denial.time_ms + kPatternMs >= now_ms));
}

// Null: there is no denial, or only of connections that later ones have replaced.
const history::Event* current_denial(const Evidence& known) {
    bool replaced = false;
    for (const history::Event& one : known.events) {
        const auto is_its = [&](const auto& live) { return concerns(one, live, known.now_ms); };
        if (one.is_denial() && (!replaced || (known.live && is_its(*known.live)) ||
                                std::ranges::any_of(known.under_other_ids, is_its))) {
            return &one;
        }
        replaced = replaced || one.kind == history::Kind::kConnected ||
                   one.kind == history::Kind::kRefused;
    }
    return nullptr;
}

class Inquiry {
public:
    explicit Inquiry(const Evidence& evidence)
        : known_(evidence),
          device_(device_in_question(evidence)),
          last_(last_change_in(evidence.events)),
          denial_(current_denial(evidence)) {}

    [[nodiscard]] Explanation result() const {
        if (known_.live) {
            return shared_id(*known_.live).value_or(connected(*known_.live));
        }
        if (!known_.under_other_ids.empty()) {
            return connected_under_other_id(known_.under_other_ids.front());
        }
        if (auto barred = kept_out()) {
            return *barred;
        }
        if (const auto& record = known_.device.device;
            record != nullptr && !record->gateway.empty() && last_ == nullptr) {
            return say("gateway",
                       "is bound to the gateway " + record->gateway +
                           ", which is not connected or has not declared it online",
                       "run `causeway client why " + key_for_shell(record->gateway) + "`");
        }
        if (known_.session.connected && !known_.missing_nodes.empty()) {
            return say("unknown",
                       "is connected as far as its session knows, but to no node that answers",
                       "check `causeway cluster status`");
        }
        if (last_ == nullptr || last_->kind == history::Kind::kConnected) {
            return without_end();
        }
        return ended(*last_);
    }

private:
    using Cause = history::Cause;
    using Status = auth::DeviceLookup::Status;

    [[nodiscard]] Explanation say(std::string_view cause, const std::string& state,
                                  std::string_view remedy) const {
        std::string text = first_words(known_.client_id, kNameInSentenceMax) + " " + state;
        if (!remedy.empty()) {
            text.append("; ").append(remedy);
        }
        if (!known_.live && !known_.missing_nodes.empty()) {
            text += (known_.missing_nodes.size() == 1 ? " (node " : " (nodes ") +
                    absl::StrJoin(known_.missing_nodes, " and ") +
                    " did not answer and may know more)";
        }
        return {std::string(cause), one_line(text) + "."};
    }

    [[nodiscard]] std::string ago(std::uint64_t at_ms) const {
        return time_between(at_ms, known_.now_ms) + " ago";
    }

    [[nodiscard]] bool is_recent_end(const history::Event& event,
                                     const Evidence::Live& live) const {
        return event.kind == history::Kind::kDisconnected && !has_other_id(event, live.client_id) &&
               event.time_ms + kPatternMs >= known_.now_ms;
    }

    [[nodiscard]] std::optional<Explanation> shared_id(const Evidence::Live& live) const {
        std::uint64_t count = 0;
        std::uint64_t first_ms = known_.now_ms;
        std::set<std::string> addresses;
        for (const history::Event& one : known_.events) {
            if (is_recent_end(one, live) && one.cause == Cause::kTakenOver) {
                count += one.count;
                first_ms = std::min(first_ms, one.first_ms);
                if (addresses.size() < 3) {
                    addresses.insert(one.address);
                }
            }
        }
        if (count < kEndsOfPattern) {
            return std::nullopt;
        }
        addresses.erase("");
        return say("shared_id",
                   "is connected, but was taken over " + std::to_string(count) + " times within " +
                       time_between(first_ms, known_.now_ms + 1000) + ", so clients at " +
                       absl::StrJoin(addresses, " and ") + " probably share this id",
                   "give each client an id of its own");
    }

    [[nodiscard]] std::string connection_in_words(const Evidence::Live& live) const {
        std::string text = "has been connected to node " + live.node;
        const std::string& who = live.device.empty() ? known_.session.user : live.device;
        if (!who.empty() && who != known_.client_id) {
            text += (known_.live || live.device.empty() ? " as " : " through its gateway ") + who;
        }
        if (!known_.live) {
            text += " under the client id " + first_words(live.client_id, kNameInSentenceMax);
        }
        text += " from " + live.address + (live.protocol.empty() ? "" : " with " + live.protocol) +
                " for " + time_between(live.since_ms, known_.now_ms);
        const std::size_t all = known_.under_other_ids.size() + (known_.live ? 1 : 0);
        if (all > 1) {
            text +=
                all >= kDeviceConnectionsMax ? " (the device has at least " : " (the device has ";
            text += std::to_string(all) + " connections)";
        }
        return text;
    }

    // `client_id` is the one that the sentence has named so far.
    [[nodiscard]] std::string denial_in_words(const std::string& client_id) const {
        const std::string count = std::to_string(denial_->count);
        if (denial_->cause == Cause::kNotStored) {
            return "the hub was too full for " + count + " of its publishes";
        }
        std::string text = history::reason(*denial_) + " (";
        if (has_other_id(*denial_, client_id) && !is_translated(*denial_)) {
            text += "client id " + first_words(denial_->client_id, kNameInSentenceMax) + ", ";
        }
        return text + (denial_->count == 1 ? "" : count + " times, last ") + ago(denial_->time_ms) +
               ")";
    }

    [[nodiscard]] Explanation connected(const Evidence::Live& live) const {
        const std::string state = connection_in_words(live);
        std::array<std::uint64_t, history::kCauses> ends{};
        for (const history::Event& one : known_.events) {
            std::uint64_t& count = ends[static_cast<std::size_t>(one.cause)];
            count += is_recent_end(one, live) && one.cause != Cause::kDisconnect ? one.count : 0;
            if (count >= kEndsOfPattern) {
                return say(
                    "unstable",
                    state + ", but keeps losing its connection because " + history::reason(one),
                    history::remedy(one));
            }
        }
        if (denial_ != nullptr) {
            return say("connected", state + ", but " + denial_in_words(live.client_id),
                       history::remedy(*denial_));
        }
        if (!known_.live && !live.device.empty() && live.device != known_.client_id) {
            return say("connected", state, {});  // The counters are those of its gateway.
        }
        // The counters remain where the history has forgotten, or is of an older node.
        if (live.refused_publishes > live.denied_publishes) {
            return say("connected",
                       state + ", but the hub was too full for " +
                           std::to_string(live.refused_publishes) + " of its publishes",
                       history::remedy(Cause::kNotStored, {}));
        }
        if (live.denied_publishes != 0) {
            return say("connected",
                       state + ", but its permissions denied " +
                           std::to_string(live.denied_publishes) + " of its publishes",
                       "compare them with the topics that it uses");
        }
        return say("connected", state, {});
    }

    // One client of a device being online must not hide that another has just failed.
    [[nodiscard]] Explanation connected_under_other_id(const Evidence::Live& live) const {
        const bool failed =
            last_ != nullptr &&
            (last_->kind == history::Kind::kRefused ||
             (last_->kind == history::Kind::kDisconnected && !under_other_id(*last_) &&
              !is_translated(*last_) && last_->cause != Cause::kDisconnect));
        if (!failed) {
            return shared_id(live).value_or(connected(live));
        }
        return say(
            history::name(last_->cause),
            connection_in_words(live) + ", but another of its clients " + end_in_words(*last_),
            history::remedy(*last_));
    }

    struct Obstacle {
        std::string_view cause;
        std::string what;
        std::string command;  // that removes it
    };

    [[nodiscard]] Obstacle obstacle_of(const auth::Ban& ban) const {
        constexpr std::array<const char*, 4> kBanned = {"address", "device", "product",
                                                        "client_id"};
        const std::string kind = kBanned[static_cast<std::size_t>(ban.kind)];
        const std::string what =
            ban.kind == auth::Ban::Kind::kClientId ? "client id" : kind + " " + ban.value;
        const std::string until =
            ban.until_s == 0 ? ""
                             : " for another " + time_between(known_.now_ms, ban.until_s * 1000);
        const std::string word = ban.kind == auth::Ban::Kind::kDevice ? key_for_shell(ban.value)
                                                                      : word_for_shell(ban.value);
        return {"banned", "its " + what + " is banned" + until,
                "causeway ban remove " + kind + " " + word};
    }

    // All of them, since removing only one would not let the client in.
    [[nodiscard]] std::vector<Obstacle> obstacles(const auth::Product* product) const {
        const bool other_id = last_ != nullptr && under_other_id(*last_) &&
                              !auth::is_assigned_client_id(last_->client_id);
        const std::string client_id = other_id ? last_->client_id : known_.client_id;
        const std::string address = last_ == nullptr ? "" : last_->address;
        std::vector<Obstacle> all;
        for (const auth::Ban& ban : known_.catalogue->bans) {
            if (auth::ban_applies(ban, address, client_id, device_, known_.now_ms / 1000)) {
                all.push_back(obstacle_of(ban));
            }
        }
        if (product != nullptr && !product->enabled) {
            all.push_back({"disabled", "its product is disabled",
                           "causeway product enable " + product->name});
        }
        if (known_.device.device != nullptr && !known_.device.device->enabled) {
            all.push_back({"disabled", "the device is disabled",
                           "causeway device enable " + key_for_shell(device_)});
        }
        return all;
    }

    // Null: the client is no device, or that is not known.
    [[nodiscard]] std::shared_ptr<const auth::Product> its_product() const {
        return known_.catalogue == nullptr
                   ? nullptr
                   : known_.catalogue->product(device_.substr(0, device_.find('/')));
    }

    // What would refuse it now, whether it has tried or not.
    [[nodiscard]] std::optional<Explanation> kept_out() const {
        if (known_.catalogue == nullptr) {
            return std::nullopt;
        }
        const auto product = its_product();
        if (const std::vector<Obstacle> all = obstacles(product.get()); !all.empty()) {
            std::vector<std::string> reasons;
            std::vector<std::string> commands;
            for (const Obstacle& one : all) {
                reasons.push_back(one.what);
                commands.push_back("`" + one.command + "`");
            }
            return say(all.front().cause,
                       "cannot connect because " + absl::StrJoin(reasons, " and "),
                       "run " + absl::StrJoin(commands, " and "));
        }
        if (product == nullptr) {
            return std::nullopt;
        }
        if (known_.device.status == Status::kNone && !product->any_certificate &&
            !product->outside_logins &&
            (last_ == nullptr || last_->cause == Cause::kPsk ||
             (last_->kind == history::Kind::kDisconnected && last_->device() == device_ &&
              last_->cause != Cause::kUnknownDevice))) {
            return say(
                "unknown_device", "is not connected, and no such device is registered",
                "check the name, or run `causeway device add " + key_for_shell(device_) + "`");
        }
        return std::nullopt;
    }

    [[nodiscard]] bool under_other_id(const history::Event& event) const {
        return has_other_id(event, known_.client_id);
    }

    // Precondition: nothing keeps it out.
    [[nodiscard]] bool is_mended(Cause cause) const {
        return (cause == Cause::kBanned && known_.catalogue != nullptr) ||
               ((cause == Cause::kDisabled || cause == Cause::kUnknownDevice) &&
                known_.device.status == Status::kFound);
    }

    // The failure that has led to its being kept out for a while; null: none.
    [[nodiscard]] const history::Event* root_of(const history::Event& end) const {
        const auto found =
            std::find_if(known_.events.begin(), known_.events.end(), [&](const auto& one) {
                return one.cause != end.cause && one.time_ms + history::kFoldMs >= end.first_ms &&
                       ((end.cause == Cause::kStruckOut && one.kind == history::Kind::kRefused) ||
                        (end.cause == Cause::kFlapping &&
                         one.kind == history::Kind::kDisconnected &&
                         one.cause != Cause::kDisconnect));
            });
        return found == known_.events.end() ? nullptr : &*found;
    }

    [[nodiscard]] std::string end_in_words(const history::Event& end) const {
        std::string text =
            end.kind == history::Kind::kRefused ? "was refused " : "was disconnected ";
        if (under_other_id(end)) {
            text += "under the client id " + first_words(end.client_id, kNameInSentenceMax) + " ";
        }
        if (end.cause == Cause::kClientId && !end.name.empty() && end.name != known_.client_id) {
            text += "as " + first_words(end.name, kNameInSentenceMax) + " ";
        }
        text += end.count == 1
                    ? ago(end.time_ms)
                    : std::to_string(end.count) + " times, last " + ago(end.time_ms) + ",";
        return text + " because " + history::reason(end);
    }

    // Such as "(user users/ann, MQTT 5.0) "; empty: nothing is known beyond the id.
    [[nodiscard]] std::string who_it_was(const history::Event& event) const {
        std::string text =
            protocol_in_words(protocol_name(event.client.protocol), event.client.websocket);
        if (const std::string key(event.device()); !key.empty() && key != known_.client_id) {
            const bool user = event.client.login == history::Client::Login::kUser;
            text = (user ? "user " : "device ") + key + (text.empty() ? "" : ", " + text);
        }
        return text.empty() ? text : "(" + text + ") ";
    }

    // Says why no password could have been right, or returns an empty text.
    [[nodiscard]] std::string_view lack_of_password(const history::Event& end) const {
        const auto product = its_product();
        const auth::Device* device = known_.device.device.get();
        if (end.cause != Cause::kBadCredentials || !end.detail.empty() || product == nullptr ||
            device == nullptr) {
            return {};
        }
        if (!product->auth.has(auth::Scheme::kPassword)) {
            return ", and its product takes no passwords";
        }
        return device->passwords.empty() ? ", and the device has no password" : "";
    }

    [[nodiscard]] bool is_history_lasting() const {
        return known_.has_stored_events && known_.device.status == Status::kFound &&
               known_.catalogue != nullptr && known_.catalogue->level >= kLevelOfDeviceHistory;
    }

    [[nodiscard]] Explanation ended(const history::Event& end) const {
        std::string state = who_it_was(end) + end_in_words(end);
        state += lack_of_password(end);
        if (end.cause == Cause::kForeignSession && !under_other_id(end) &&
            !known_.session.user.empty()) {
            state += ", namely " + known_.session.user;
        }
        std::string remedy = history::remedy(end);
        if (is_mended(end.cause)) {
            remedy = "that is no longer so, and it only has to connect again";
        } else if (const history::Event* root = root_of(end)) {
            state += ", and before that because " + history::reason(*root);
            remedy = history::remedy(*root);
        } else if (denial_ != nullptr && denial_->cause != end.cause) {
            const bool normal = end.cause == Cause::kDisconnect;
            state += (normal ? ", but " : ", and ") + denial_in_words(end.client_id);
            remedy = (normal ? "" : remedy + "; ") + history::remedy(*denial_);
        }
        if (!is_history_lasting() &&
            end.time_ms < std::max(known_.forgotten_ms, known_.started_ms)) {
            remedy += " (later events may be forgotten)";
        }
        return say(history::name(end.cause), state, remedy);
    }

    [[nodiscard]] Explanation without_end() const {
        const std::string_view remedy =
            "check its power, its network and the address that it dials, and look for its own "
            "address in `causeway client refused`";
        const std::string since =
            is_history_lasting() ? "in its history, which goes back at most 30 days"
            : known_.forgotten_ms > known_.started_ms
                ? "in the last " + time_between(known_.forgotten_ms, known_.now_ms) +
                      ", which is all that limits.history_events_max keeps"
                : "since node " + known_.youngest_node + " started " + ago(known_.started_ms);
        if (last_ != nullptr) {
            return say("away",
                       "connected " + ago(last_->time_ms) +
                           ", and the end of that connection is forgotten",
                       remedy);
        }
        if (known_.session.exists) {
            const std::uint64_t waiting = known_.session.inbox_messages;
            return say("away",
                       "has a session with " + std::to_string(waiting) +
                           (waiting == 1 ? " message" : " messages") +
                           " waiting, but has not been seen " + since,
                       remedy);
        }
        if (!known_.session.known) {
            return say(
                "unknown",
                "has not been seen " + since + ", and the set of its session does not answer",
                "check `causeway cluster status`");
        }
        if (known_.device.status == Status::kFound) {
            return say(
                "never_seen",
                "is a registered device, but has not been seen under this client id " + since,
                remedy);
        }
        const bool may_lack_product = known_.catalogue != nullptr &&
                                      !known_.catalogue->products.empty() &&
                                      auth::is_name(known_.client_id);
        const std::string hint = may_lack_product ? " (that of a device is PRODUCT/NAME)" : "";
        return say("never_seen", "has no session and has not been seen " + since,
                   "check the id" + hint +
                       " and the address that it dials, and look for its own address in "
                       "`causeway client refused` and `causeway client denied`");
    }

    const Evidence& known_;
    std::string device_;
    const history::Event* last_;    // as last_change_in() gives it
    const history::Event* denial_;  // as current_denial() gives it
};

}  // namespace

std::string device_in_question(const Evidence& evidence) {
    const std::string_view id = evidence.client_id;
    const std::string_view two_levels = id.substr(0, id.find('/', id.find('/') + 1));
    const std::string named = evidence.events.empty() ? "" : evidence.events.front().name;
    // A user's name may hold a slash, which in a device's client id would begin a tail.
    const bool whole = named == id || named == id.substr(id.find('/') + 1);
    for (const std::string& key :
         {auth::Naming{}.key_of(whole ? id : std::string_view{}), auth::device_key_of(two_levels),
          auth::Naming{}.key_of(named), auth::Naming{}.key_of(id), evidence.session.user}) {
        if (evidence.catalogue != nullptr && auth::is_device_client_id(*evidence.catalogue, key)) {
            return key;
        }
    }
    return {};
}

std::string device_behind(const Evidence& evidence) {
    if (evidence.live) {
        return evidence.live->device;
    }
    if (std::string key = device_in_question(evidence);
        auth::is_client_id_of(evidence.client_id, key)) {
        return key;
    }
    const auto login = std::ranges::find_if(evidence.events, [](const history::Event& one) {
        return one.kind != history::Kind::kRefused;
    });
    return login == evidence.events.end() ? evidence.session.user : std::string(login->device());
}

Explanation explain(const Evidence& evidence) {
    Explanation said = Inquiry(evidence).result();
    if (const history::Event* denial = current_denial(evidence)) {
        said.denial = *denial;
    }
    return said;
}

}  // namespace causeway::sessions
