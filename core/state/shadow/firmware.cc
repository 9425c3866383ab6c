#include "core/state/shadow/firmware.h"

#include "core/base/concat.h"
#include "core/base/json_string.h"
#include "core/shadow/firmware.h"
#include "core/shadow/topics.h"
#include "core/shadow/tree.h"

namespace causeway::state {
namespace {

// Whether the compact JSON is an object whose own member "version" is this string.
bool has_firmware_version(std::string_view json, std::string_view version) {
    const std::string wanted = concat(R"("version":")", version, "\"");
    int depth = 0;
    for (std::size_t at = 0; at < json.size();) {
        const char first = json[at];
        if (depth == 1 && json.substr(at).starts_with(wanted)) {
            return true;
        }
        depth += first == '{' || first == '[' ? 1 : 0;
        depth -= first == '}' || first == ']' ? 1 : 0;
        at = first == '"' ? behind_string(json, at) : at + 1;
    }
    return false;
}

}  // namespace

shadow::Answer FirmwareReports::apply(const shadow::Request& request,
                                      const shadow::FirmwareReport& report) {
    const bool says_what_runs = report.state == shadow::State::kPending;
    const shadow::Answer answer =
        says_what_runs ? store_version(request, report.version) : shadow::Answer{200, "{}"};
    for (LoadedCommand& command : stored_.open_for(request.subject)) {
        if (command.row.order.name != shadow::kFirmware || command.awaits_job_stage()) {
            continue;
        }
        if (has_firmware_version(command.row.order.payload, report.version)) {
            const shadow::State state = says_what_runs ? shadow::State::kSucceeded : report.state;
            commands_.record_reply(command, {state, report.result}, command.row.progress);
        } else if (says_what_runs) {
            commands_.offer_again(command);
        }
    }
    return answer;
}

// A version that the shadow already has is not written, since a device reports at every start.
shadow::Answer FirmwareReports::store_version(const shadow::Request& request,
                                              std::string_view version) {
    using Kind = shadow::Member::Kind;
    const std::string value = concat("\"", version, "\"");
    ShadowTable::StoredRow stored_row{
        ShadowTable::row_key(ShadowTable::Kind::kShadow, request.subject, {})};
    shadow::ShadowRow row;
    const auto held =
        table_.load_row(stored_row, row) && row.exists
            ? shadow::member_of(shadow::part_of(row.state, shadow::kReported), shadow::kFirmware)
            : std::nullopt;
    if (!held || held->kind != Kind::kValue || held->content != value) {
        std::string reported;
        std::string change;
        shadow::append_member({shadow::kFirmware, Kind::kValue, 0, value}, reported);
        shadow::append_member({shadow::kReported, Kind::kObject, 0, reported}, change);
        const shadow::UpdateShadow update{std::nullopt, change};
        if (shadow::Answer answer =
                shadows_.apply({request.sender, request.subject, {}, update}, update);
            answer.status != 200) {
            return answer;
        }
    }
    const auto text = [&] { return concat(R"({"firmware":)", value, "}"); };
    notifier_.publish(
        shadow::command_topic(request.subject, shadow::kFirmware, shadow::kFirmwareAccepted), text);
    return {200, text()};
}

}  // namespace causeway::state
