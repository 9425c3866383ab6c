#include "gateway/program/migrate/emqx_settings.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <re2/re2.h>

namespace causeway::migrate {
namespace {

constexpr double kUnlimited = std::numeric_limits<double>::infinity();

struct EmqxLimit {
    const char* path;
    const char* by_default;
    const char* section;
    const char* key;
    std::uint64_t least;
    std::uint64_t most;  // which also stands for "infinity", and for 0 unless `least` is 0
    // The hub's limit holds for more than EMQX's, so it stays at `least` where EMQX's is lower.
    bool is_wider = false;
    const char* difference = nullptr;
};

constexpr EmqxLimit kEmqxLimits[] = {
    {"mqtt.max_packet_size", "1MB", "limits", "packet_bytes_max", 256, 4U << 20U},
    {"mqtt.max_topic_levels", "128", "limits", "topic_levels_max", 1, 32'768},
    {"mqtt.max_topic_alias", "65535", "limits", "topic_aliases_max", 0, 65'535},
    {"mqtt.max_inflight", "32", "limits", "inflight_max", 1, 65'535},
    {"mqtt.max_subscriptions", "infinity", "limits", "subscriptions_per_session_max", 1, 1'000'000},
    {"mqtt.idle_timeout", "15s", "limits", "connect_timeout_s", 1, 3600},
    {"retainer.backend.max_retained_messages", "0", "limits", "retained_messages_max", 1,
     1'000'000'000},
    {"mqtt.max_mqueue_len", "1000", "limits", "inbox_messages_max", 1, 1'000'000'000, false,
     "Messages in flight count too. Inboxes are on the disk, so you can delete this limit."},
    {"mqtt.server_keepalive", "disabled", "limits", "keep_alive_max_s", 1, 65'535, false,
     "A shorter keep alive stays as it is. Change it on those devices if that matters."},
    {"mqtt.session_expiry_interval", "2h", "limits", "session_expiry_max_s", 604'800, UINT32_MAX,
     true,
     "EMQX's holds for clients of 3.1.1, but the hub's also cuts short what those of 5.0 ask for. "
     "Set it to the longest session that a client needs."},
    {"mqtt.max_awaiting_rel", "100", "limits", "receive_maximum", 1024, 65'535, true,
     "EMQX's counts publishes at QoS 2, and the hub's also those at QoS 1. Lower it if your "
     "clients can live with that."},
};

constexpr EmqxLimit kFlappingLimits[] = {
    {"flapping_detect.max_count", "15", "auth", "flapping_max", 1, 1'000'000},
    {"flapping_detect.window_time", "1m", "auth", "flapping_window_s", 1, 86'400},
    {"flapping_detect.ban_time", "5m", "auth", "flapping_out_s", 1, 86'400},
};

// A setting for which the hub has no key.
struct EmqxChoice {
    const char* path;
    const char* by_default;
    std::string_view same_values;  // with which EMQX does what the hub does
    const char* text = "The hub has no such setting. See what it does in docs/devices/mqtt.md.";
};

constexpr EmqxChoice kEmqxChoices[] = {
    {"mqtt.mqueue_store_qos0", "true", "false",
     "The hub keeps no QoS 0 messages for clients that are away. Publish them at QoS 1."},
    {"mqtt.await_rel_timeout", "300s", "infinity",
     "The hub waits for a PUBREL as long as the session lasts. Let clients complete QoS 2."},
    {"retainer.max_payload_size", "1MB", "1MB",
     "The hub retains whatever fits into a packet. Bound that with limits.packet_bytes_max."},
    {"retainer.msg_expiry_interval", "0s", "0s 0 0ms",
     "A retained message expires only as its publisher says. Give it a Message Expiry Interval."},
    {"mqtt.max_qos_allowed", "2", "2",
     "The hub always offers QoS 2. Limit it with \"qos\" in the permissions."},
    {"mqtt.retain_available", "true", "true",
     "The hub always has retained messages. Deny them by a permission with \"retain\": true."},
    {"retainer.enable", "true", "true",
     "The hub always has retained messages. Deny them by a permission with \"retain\": true."},
    {"mqtt.max_clientid_len", "65535", "65535"},
    {"mqtt.wildcard_subscription", "true", "true"},
    {"mqtt.shared_subscription", "true", "true"},
    {"mqtt.shared_subscription_strategy", "round_robin", "round_robin round_robin_per_group"},
    {"mqtt.exclusive_subscription", "false", "false"},
    {"mqtt.ignore_loop_deliver", "false", "false"},
    {"mqtt.upgrade_qos", "false", "false"},
    {"mqtt.use_username_as_clientid", "false", "false"},
    {"mqtt.peer_cert_as_username", "disabled", "disabled"},
    {"mqtt.peer_cert_as_clientid", "disabled", "disabled"},
    {"mqtt.clientid_override", "disabled", "disabled"},
    {"mqtt.mqueue_priorities", "disabled", "disabled"},
    {"mqtt.message_expiry_interval", "infinity", "infinity"},
    {"mqtt.retry_interval", "infinity", "infinity"},
    {"mqtt.keepalive_multiplier", "1.5", "1.5"},
    {"retainer.max_publish_rate", "1000/s", "infinity",
     "The hub has no rate for retained messages alone. Set limits.publish_rate_max if you need "
     "one."},
    {"retainer.msg_expiry_interval_override", "disabled", "disabled"},
    {"retainer.allow_never_expire", "true", "true"},
    {"retainer.stop_publish_clear_msg", "false", "false"},
};

constexpr std::string_view kEmqxTuning =
    "strict_mode keepalive_check_interval keepalive_backoff mqueue_default_priority backend "
    "shared_subscription_initial_sticky_pick msg_clear_interval msg_clear_limit flow_control "
    "delivery_rate";

// A sum of numbers with units, such as "1h30m". Sizes count in 1,024s, as in EMQX.
std::optional<double> sum_of_units(const std::string& text) {
    const std::map<std::string, double> units{
        {"", 1},       {"b", 1}, {"kb", 1 << 10}, {"mb", 1 << 20}, {"gb", 1 << 30},
        {"ms", 0.001}, {"s", 1}, {"m", 60},       {"h", 3600},     {"d", 86'400}};
    re2::StringPiece rest(text);
    double sum = 0;
    double count = 0;
    std::string unit;
    while (RE2::Consume(&rest, R"((\d+(?:\.\d+)?) *([a-z]*))", &count, &unit)) {
        if (!units.contains(unit)) {
            return std::nullopt;
        }
        sum += count * units.at(unit);
    }
    return rest.empty() && !text.empty() ? std::optional(sum) : std::nullopt;
}

void carry_emqx_limit(Draft& draft, EmqxValues& values, const EmqxLimit& limit) {
    EmqxValue value = values.take(limit.path, limit.by_default);
    if (value.text == "disabled") {
        return;
    }
    const std::string said =
        absl::StrCat(limit.path, " is ", value.text, value.is_written ? "" : " by default");
    if (RE2::FullMatch(limit.by_default, R"(\d+[smh])") && RE2::FullMatch(value.text, R"(\d+)")) {
        value.text += "ms";  // A time without a unit is in milliseconds.
    }
    const auto amount = amount_of_limit(draft, limit.path, value);
    if (!amount) {
        return;
    }
    const bool has_none = *amount == kUnlimited || (*amount == 0 && limit.least == 1);
    const double wanted = has_none ? static_cast<double>(limit.most) : std::ceil(*amount);
    const double given =
        std::clamp(wanted, static_cast<double>(limit.least), static_cast<double>(limit.most));
    draft.config[limit.section][limit.key] = static_cast<std::uint64_t>(given);
    const std::string made = absl::StrCat(said, ", and ", limit.section, ".", limit.key, " is ",
                                          static_cast<std::uint64_t>(given), ". ");
    if (given < wanted || (given > wanted && !limit.is_wider)) {
        draft.not_carried(value.place,
                          made + "It goes no further. Check that your clients can live with that.");
    } else if (!has_none && limit.difference != nullptr) {
        draft.warn(value.place, made + limit.difference);
    }
}

void note_other_emqx_values(Draft& draft, EmqxValues& values, const std::string& section) {
    for (const auto& [path, value] : values.take_below(section)) {
        const std::string whole = absl::StrCat(section, ".", path);
        if (is_among(path.substr(0, path.find('.')), kEmqxTuning)) {
            draft.not_needed(value.place, whole + ": The hub chooses this by itself.");
        } else {
            draft.not_carried(value.place, whole +
                                               " has no key in the hub that is known here. Look "
                                               "for its like in docs/reference/configuration.md.");
        }
    }
}

}  // namespace

EmqxValues::EmqxValues(const std::vector<EmqxSettings>& files, Place of_defaults)
    : of_defaults_(std::move(of_defaults)) {
    for (const EmqxSettings& file : files) {
        for (const rules::Block& section : file.root.children) {
            if (is_among(section.key, kEmqxSectionsRead)) {
                add(file.place, section.key, section);
            }
        }
    }
}

// The reader of blocks bounds the depth.
void EmqxValues::add(const Place& place, const std::string& path, const rules::Block& block) {
    EmqxValue value{place, block.text, true, block.kind == rules::Block::Kind::kObject};
    if (!value.is_object) {
        take_below(path);
    }
    for (const rules::Block& child : block.children) {
        if (value.is_object) {
            add(place, path + "." + child.key, child);
        } else {
            absl::StrAppend(&value.text, value.text.empty() ? "" : " ",
                            child.children.empty() ? child.text : "{}");
        }
    }
    if (const auto flag = block.flag()) {
        value.text = *flag ? "true" : "false";
    }
    values_.insert_or_assign(path, std::move(value));
}

EmqxValue EmqxValues::take(const std::string& path, std::string_view by_default) {
    auto node = values_.extract(path);
    return node && (node.mapped().is_object || !node.mapped().text.empty())
               ? std::move(node.mapped())
               : EmqxValue{of_defaults_, std::string(by_default)};
}

std::map<std::string, EmqxValue> EmqxValues::take_below(const std::string& path) {
    std::map<std::string, EmqxValue> below;
    auto one = values_.lower_bound(path + ".");
    for (; one != values_.end() && one->first.starts_with(path + "."); one = values_.erase(one)) {
        if (!one->second.text.empty()) {
            below.emplace(one->first.substr(path.size() + 1), std::move(one->second));
        }
    }
    return below;
}

std::set<std::string> EmqxValues::keys_of(const std::string& path) const {
    std::set<std::string> keys;
    auto one = values_.lower_bound(path + ".");
    for (; one != values_.end() && one->first.starts_with(path + "."); ++one) {
        const std::string rest = one->first.substr(path.size() + 1);
        keys.insert(rest.substr(0, rest.find('.')));
    }
    return keys;
}

void note_lack(Draft& draft, const EmqxValue& value, const std::string& text) {
    if (value.is_written) {
        draft.not_carried(value.place, text);
    } else {
        draft.warn(value.place, text);
    }
}

std::optional<double> amount_of_limit(Draft& draft, const std::string& path,
                                      const EmqxValue& value) {
    const std::string text = absl::AsciiStrToLower(value.text);
    if (text == "infinity") {
        return kUnlimited;
    }
    const std::size_t slash = text.find('/');
    std::string period = slash == std::string::npos ? "s" : text.substr(slash + 1);
    period.insert(0, period.find_first_of("0123456789") == 0 ? "" : "1");
    const auto amount = sum_of_units(text.substr(0, slash));
    const double period_s = sum_of_units(period).value_or(0);
    if (!amount || period_s == 0) {
        draft.not_carried(value.place,
                          path + " is " + in_quotes(value.text) +
                              ", which is no limit that can be read here. Write it as in 1000, "
                              "\"1MB\", \"2h\" or \"100/s\".");
        return std::nullopt;
    }
    return *amount / period_s;
}

bool carry_emqx_limits(Draft& draft, EmqxValues& values) {
    for (const EmqxLimit& limit : kEmqxLimits) {
        carry_emqx_limit(draft, values, limit);
    }
    if (values.take("flapping_detect.enable").text == "true") {
        for (const EmqxLimit& limit : kFlappingLimits) {
            carry_emqx_limit(draft, values, limit);
        }
        note_other_emqx_values(draft, values, "flapping_detect");
    }
    for (const EmqxChoice& choice : kEmqxChoices) {
        EmqxValue value = values.take(choice.path, choice.by_default);
        // The dashboard writes all defaults into its file.
        value.is_written = value.text != choice.by_default;
        if (!is_among(value.text, choice.same_values)) {
            note_lack(draft, value,
                      absl::StrCat(choice.path, " is ", value.text, ". ", choice.text));
        }
    }
    note_other_emqx_values(draft, values, "mqtt");
    note_other_emqx_values(draft, values, "retainer");
    const EmqxValue delayed = values.take("delayed.enable", "true");
    if (delayed.text == "false") {
        return false;
    }
    note_lack(draft, delayed,
              "EMQX holds back a publish to $delayed/SECONDS/TOPIC. The hub does not understand "
              "$delayed/, so such a message never reaches TOPIC. If clients use it, let a rule put "
              "their messages into a queue with delay_s.");
    return true;
}

}  // namespace causeway::migrate
