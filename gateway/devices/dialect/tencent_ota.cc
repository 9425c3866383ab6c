#include "gateway/devices/dialect/tencent_ota.h"

#include <array>
#include <utility>

#include "core/base/digits.h"
#include "core/base/one_line.h"
#include "core/shadow/firmware.h"
#include "core/shadow/texts.h"
#include "gateway/devices/dialect/tencent_json.h"

namespace causeway::dialect::tencent {
namespace {

using shadow::State;

constexpr std::size_t kOtaReportBytesMax = 2'048;  // as the C SDK's buffer
constexpr std::size_t kOtaVersionBytesMax = 128;
constexpr std::size_t kOtaMessageBytesMax = 120;  // A job keeps only the results that are short.

// The SDKs write numbers as strings, and other firmware as numbers.
std::string digits_of(const Json& object, const char* key) {
    const Json& value = member(object, key);
    return value.is_number_integer() ? value.dump() : text_of(object, key);
}

// The SDKs say "time_out" of every failure, so their codes are put into words.
std::string ota_failure(const Json& progress) {
    constexpr std::array<std::pair<std::string_view, const char*>, 5> kReasons{
        {{"-1", "the download timed out"},
         {"-2", "the file was not found"},
         {"-3", "the download was refused"},
         {"-4", "the MD5 does not match"},
         {"-5", "the update failed"}}};
    const std::string code = digits_of(progress, "result_code");
    std::string reason = text_of(progress, "result_msg");
    for (const auto& [known, words] : kReasons) {
        if (code == known && (reason.empty() || reason == "time_out")) {
            reason = words;
        }
    }
    return Json{{"code", first_words(code, kOtaMessageBytesMax / 10)},
                {"reason", first_words(reason, kOtaMessageBytesMax)}}
        .dump(-1, ' ', false, Json::error_handler_t::replace);
}

}  // namespace

std::optional<OtaReport> read_ota_report(std::string_view payload) {
    const Json said = payload.size() <= kOtaReportBytesMax ? parse(payload) : Json();
    const std::string type = text_of(said, "type");
    const std::string version = text_of(member(said, "report"), "version");
    const Json& progress = member(member(said, "report"), "progress");
    const std::string step = text_of(progress, "state");
    if (version.empty() || version.size() > kOtaVersionBytesMax) {
        return std::nullopt;
    }
    OtaReport report{shadow::escaped(version), State::kPending, {}};
    if (type == "report_version") {
        return report;
    }
    if (step == "downloading" || step == "burning") {
        Json result{{"state", step}};
        if (const auto percent = whole_number(digits_of(progress, "percent"))) {
            result["percent"] = *percent;
        }
        report.state = State::kRunning;
        report.result = result.dump();
    } else if (step == "done") {
        report.state = State::kSucceeded;
    } else if (step == "fail") {
        report.state = State::kFailed;
        report.result = ota_failure(progress);
    }
    return type == "report_progress" && report.state != State::kPending
               ? std::optional(std::move(report))
               : std::nullopt;
}

std::optional<std::string> update_firmware(std::string_view request) {
    const Json command = parse(request);
    const Json& file = member(command, "payload");
    const std::string version = text_of(file, "version");
    const std::string url = text_of(file, "url");
    // The SDKs compare the digits as text.
    const std::string md5 = to_hex(from_hex(text_of(file, "md5")).value_or(""));
    if (text_of(command, "name") != shadow::kFirmware || version.empty() || url.empty() ||
        md5.empty() || !member(file, "size").is_number_unsigned()) {
        return std::nullopt;
    }
    return Json{{"type", "update_firmware"},
                {"version", version},
                {"url", url},
                {"md5sum", md5},
                {"file_size", member(file, "size")}}
        .dump();
}

std::string report_version_response(std::string_view answer) {
    const Json own = parse(answer);
    const bool is_refused = member(own, "code").is_number();
    return Json{{"type", "report_version_rsp"},
                {"result_code", is_refused ? member(own, "code") : Json(0)},
                {"result_msg", is_refused ? text_of(own, "message") : "success"},
                {"version", text_of(own, "firmware")}}
        .dump();
}

}  // namespace causeway::dialect::tencent
