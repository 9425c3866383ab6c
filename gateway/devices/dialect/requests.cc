#include "gateway/devices/dialect/requests.h"

#include <optional>
#include <utility>

#include "core/base/concat.h"
#include "core/shadow/firmware.h"
#include "core/shadow/model.h"
#include "core/shadow/reading.h"
#include "core/shadow/tree.h"
#include "gateway/devices/dialect/aws_jobs.h"
#include "gateway/devices/dialect/tencent_ota.h"

namespace causeway::dialect {
namespace {

using shadow::Area;

// The last level of a request's topic, and the name of its shadow or the id of its command.
struct Verb {
    std::string_view word;
    std::string_view name;
};

std::optional<Verb> verb_of(const shadow::Address& address, shadow::Dialect dialect) {
    constexpr std::string_view kNamed = "name/";
    std::string_view rest = address.rest;
    const bool of_shadow = address.area == Area::kShadow;
    if (rest == "get" || (dialect == shadow::Dialect::kTencent &&
                          rest == (of_shadow ? "operation" : shadow::kFirmware))) {
        return Verb{rest, {}};
    }
    Verb verb{rest, {}};
    if (!of_shadow || rest.starts_with(kNamed)) {
        rest.remove_prefix(of_shadow ? kNamed.size() : 0);
        verb.name = rest.substr(0, rest.find('/'));
        if (!shadow::is_name(verb.name) || verb.name.size() == rest.size()) {
            return std::nullopt;
        }
        verb.word = rest.substr(verb.name.size() + 1);
    }
    const bool known =
        of_shadow ? verb.word == "get" || verb.word == "update" || verb.word == "delete"
                  : verb.word == "running" || verb.word == "succeeded" || verb.word == "failed";
    return known ? std::optional(verb) : std::nullopt;
}

std::string encoded(const Asked& asked, std::string_view name, shadow::Request::Action action,
                    std::string_view token = {}) {
    const auto sender = asked.waits ? shadow::Sender::kWaitingDevice : shadow::Sender::kDevice;
    std::string body(asked.mark);
    encode(
        shadow::Request{sender, asked.address.device, name, std::move(action), token, asked.by_app},
        body);
    std::string output;
    append_route_output({RouteKind::kShadow, asked.address.device, {}, body, 0, 0, false, {}},
                        output);
    return output;
}

std::string shadow_request(const Asked& asked, Verb verb, bool may_set_desired) {
    shadow::Document document = verb.word == "update" ? shadow::read_update(asked.payload)
                                                      : shadow::read_document(asked.payload);
    const auto refuse = [&document](std::uint16_t status, const char* why) {
        if (document.status == 0) {
            document.status = status;
            document.why = why;
        }
    };
    if (verb.word == "operation") {
        verb.word = document.type == "get" ? "get" : "update";
        if (document.type != verb.word || (verb.word == "update" && !document.change)) {
            refuse(400, "type must be get, or update with a state");
        }
    }
    const std::string change = std::move(document.change).value_or("");
    if (verb.word == "update" && !may_set_desired &&
        shadow::writes(shadow::part_of(change, shadow::kDesired))) {
        refuse(403, "a device may only clear desired, unless its product has devices_set_desired");
    }
    const std::string rejected =
        document.status == 0
            ? std::string()
            : shadow::shadow_topic(asked.address.device, verb.name, concat(verb.word, "/rejected"));
    shadow::Request::Action action = shadow::GetShadow{};
    if (document.status != 0) {
        action = shadow::Malformed{rejected, document.status, document.why};
    } else if (verb.word == "update") {
        action = shadow::UpdateShadow{document.version, change};
    } else if (verb.word == "delete") {
        action = shadow::DeleteShadow{document.version};
    }
    return encoded(asked, verb.name, std::move(action), document.token);
}

std::string firmware_report(const Asked& asked, const shadow::Features& features) {
    const std::string rejected =
        shadow::command_topic(asked.address.device, shadow::kFirmware, shadow::kFirmwareRejected);
    const auto report = tencent::read_ota_report(asked.payload);
    shadow::Request::Action action =
        shadow::Malformed{rejected, 400,
                          "type must be report_version or report_progress, with a "
                          "version, and in at most 2 KiB"};
    if (!asked.is_upgraded) {
        action = shadow::Malformed{rejected, 503, "the hub's upgrade is not finished"};
    } else if (!features.shadows) {
        action = shadow::Malformed{rejected, 409, "the product has no shadows for the version"};
    } else if (report) {
        action = shadow::FirmwareReport{report->version, report->state, report->result};
    }
    return encoded(asked, {}, std::move(action));
}

std::string command_request(const Asked& asked, const Verb& verb) {
    if (verb.word == "get") {
        return encoded(asked, verb.word, shadow::ListWaiting{});
    }
    const bool fits = asked.payload.size() <= shadow::kPayloadBytesMax;
    const std::string result = fits ? shadow::as_json_value(asked.payload) : std::string();
    if (!fits) {
        const std::string rejected =
            shadow::command_topic(asked.address.device, verb.name, "rejected");
        return encoded(asked, verb.name,
                       shadow::Malformed{rejected, 413, "a result has at most 16 KiB"});
    }
    const shadow::State state = verb.word == "running"  ? shadow::State::kRunning
                                : verb.word == "failed" ? shadow::State::kFailed
                                                        : shadow::State::kSucceeded;
    return encoded(asked, verb.name, shadow::Reply{state, result});
}

}  // namespace

bool is_request(const shadow::Address& address, shadow::Dialect dialect) {
    return verb_of(address, dialect).has_value() ||
           (dialect == shadow::Dialect::kAws && aws_jobs::is_request(address));
}

std::string output_of(const Asked& asked, const shadow::Features& features) {
    if (aws_jobs::is_request(asked.address)) {
        return aws_jobs::output_of(asked);
    }
    const Verb verb = verb_of(asked.address, features.dialect).value_or(Verb{});
    if (verb.word == shadow::kFirmware) {
        return firmware_report(asked, features);
    }
    return asked.address.area == Area::kShadow
               ? shadow_request(asked, verb, asked.by_app || features.devices_set_desired)
               : command_request(asked, verb);
}

}  // namespace causeway::dialect
