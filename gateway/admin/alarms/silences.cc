#include "gateway/admin/alarms/silences.h"

#include <utility>

#include "cluster/control/documents.h"
#include "core/base/hash.h"
#include "gateway/http/json_body.h"

namespace causeway::alarms {

Silences silences_in(const control::Documents& documents, std::uint64_t now_ms) {
    Silences all;
    for (auto at = documents.lower_bound({kSilenceDocuments, ""});
         at != documents.end() && at->second.kind == kSilenceDocuments; ++at) {
        const api::Json json = api::parse_json(at->second.text);
        Silence silence{api::text_under(json, "alarm"),
                        api::text_under(json, "severity") == "critical" ? Severity::kCritical
                                                                        : Severity::kWarning,
                        api::number(json, "until_ms", 0, UINT64_MAX, 0).value_or(0),
                        api::text_under(json, "reason"), api::text_under(json, "by")};
        if (silence.until_ms > now_ms) {
            all[silence.alarm] = silence;
        }
    }
    return all;
}

const Silence* silence_of(const Silences& silences, const Finding& alarm) {
    const auto found = silences.find(alarm.id());
    return found != silences.end() && alarm.severity <= found->second.severity ? &found->second
                                                                               : nullptr;
}

std::string text_of(const Silence& silence) {
    return api::compact_json({{"alarm", silence.alarm},
                              {"severity", name_of(silence.severity)},
                              {"until_ms", silence.until_ms},
                              {"reason", silence.reason},
                              {"by", silence.by}});
}

std::string silence_document_name(const std::string& alarm) {
    return std::to_string(hash64(alarm));
}

}  // namespace causeway::alarms
