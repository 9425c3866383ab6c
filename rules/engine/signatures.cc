#include "rules/engine/signatures.h"

#include <array>
#include <utility>

#include <absl/strings/ascii.h>

namespace causeway::rules {
namespace {

// `words` has a blank before and behind each.
bool among(std::string_view words, std::string_view word) {
    return words.find(" " + std::string(word) + " ") != std::string_view::npos;
}

constexpr std::pair<StaticType, std::string_view> kResults[] = {
    {StaticType::kText,
     " topic clientid username msgid peerhost clientip productid devicename traceid requestid"
     " uuid_v4 newuuid uuid_v4_no_hyphen raw_payload str str_utf8 typeof float2str lower upper trim"
     " ltrim rtrim concat substr substring replace lpad rpad pad left right sprintf join_to_string"
     " join_to_sql_values_string chr unescape find rm_prefix repeat regexp_substr regexp_replace"
     " regex_replace md5 sha sha1 sha224 sha256 sha384 sha512 hash crypto hmac to_hex bin2hexstr"
     " hexstr2bin url_encode url_decode base64_encode base64_decode json_encode encode pack"
     " now_rfc3339 unix_ts_to_rfc3339 format_date parse_time "},
    {StaticType::kNumber,
     " qos timestamp payloadlen int float number abs ceil floor trunc round sign mod fmod remainder"
     " power sqrt exp ln log log2 log10 sin cos tan asin acos atan atan2 sinh cosh tanh asinh acosh"
     " atanh least greatest random rand randint bitand bitor bitxor bitnot bitsl bitsr bitsize"
     " strlen length numbytes bytesize indexof ascii crc32 array_sum array_avg map_size"
     " now_timestamp rfc3339_to_unix_ts date_to_unix_ts timezone_to_offset_seconds time_to_epoch "},
    {StaticType::kBoolean,
     " retain dup flag bool eq is_null is_not_null isnull is_null_var is_not_null_var is_undefined"
     " isundefined is_str is_bytes is_bool is_int is_float is_num is_map is_array is_empty is_json"
     " contains startswith endswith regexp_matches regex_match contains_topic"
     " contains_topic_match matches_schema "},
    {StaticType::kArray,
     " split tokens regex_extract sublist array_sort array_distinct array_concat flatten range "
     "pluck"
     " array_filter map_keys map_values map_to_entries unpack "},
    {StaticType::kObject, " flags map map_new map_put mput map_merge map_without "},
};

struct TextArguments {
    TextUse use;
    std::size_t first;
    std::size_t last;
    std::string_view functions;
};

constexpr TextArguments kTextArguments[] = {
    {TextUse::kOnlyText, 0, 0,
     " lower upper trim ltrim rtrim substr substring numbytes bytesize lpad rpad pad left right"
     " ascii unescape repeat regexp_matches regex_match regexp_substr regexp_replace regex_replace"
     " regex_extract hexstr2bin base64_decode url_decode json_decode is_json decode bitsize subbits"
     " gunzip unzip zip_uncompress rfc3339_to_unix_ts time_to_epoch "},
    {TextUse::kOnlyText, 0, 2, " split tokens replace startswith endswith indexof find rm_prefix "},
    {TextUse::kOnlyText, 1, 1, " unpack "},
    {TextUse::kOnlyText, 2, 3, " date_to_unix_ts "},
    {TextUse::kTextOrArray, 0, 0, " length strlen reverse "},
    {TextUse::kWrittenAgain, 0, 0,
     " str str_utf8 md5 sha sha1 sha224 sha256 sha384 sha512 crypto url_encode gzip zip"
     " zip_compress crc32 "},
    {TextUse::kEncoded, 0, 0, " to_hex bin2hexstr base64_encode "},
    {TextUse::kWrittenAgain, 1, 2, " hash hmac "},
    {TextUse::kWrittenAgain, 0, 255, " concat "},
};

constexpr std::string_view kOfConnection =
    " clientid username peerhost session_epoch product device ";
constexpr std::string_view kOfMessage =
    " topic payload qos retain dup user_properties content_type response_topic correlation_data ";

}  // namespace

std::string_view described(StaticType type) {
    constexpr std::array<std::string_view, 6> kWords = {"a value", "a boolean", "a number",
                                                        "text",    "an array",  "an object"};
    return kWords[static_cast<std::size_t>(type)];
}

StaticType type_of(Field field) {
    constexpr std::pair<StaticType, std::string_view> kOthers[] = {
        {StaticType::kAny, " payload "},
        {StaticType::kNumber,
         " qos timestamp received_at message_expiry session_epoch session_expiry "},
        {StaticType::kBoolean, " retain dup session_present clean_start "},
        {StaticType::kObject, " user_properties "},
        {StaticType::kArray, " failures "}};
    for (const auto& [type, fields] : kOthers) {
        if (among(fields, kFieldNames[static_cast<std::size_t>(field)])) {
            return type;
        }
    }
    return StaticType::kText;
}

StaticType result_of(std::string_view function) {
    for (const auto& [type, functions] : kResults) {
        if (among(functions, function)) {
            return type;
        }
    }
    return StaticType::kAny;
}

bool varies(std::string_view function, std::size_t arguments) {
    return arguments == 0 || (function == "format_date" && arguments == 3) ||
           among(" topic flag randint now_timestamp now_rfc3339 timezone_to_offset_seconds ",
                 function);
}

TextUse text_use(std::string_view function, std::size_t argument) {
    for (const TextArguments& row : kTextArguments) {
        if (argument >= row.first && argument <= row.last && among(row.functions, function)) {
            return row.use;
        }
    }
    return TextUse::kNone;
}

bool is_path_of(Field field, std::span<const sql::Segment> path) {
    return (field != Field::kDevice && field != Field::kProduct) ||
           (path[0].name == "name" && path.size() == 1) ||
           (field == Field::kDevice && path[0].name == "gateway" && path.size() == 1) ||
           (field == Field::kDevice && path[0].name == "tags" && path.size() <= 2);
}

bool event_has(EventKind kind, Field field) {
    const std::string_view word = kFieldNames[static_cast<std::size_t>(field)];
    const auto in = [word](auto... lists) { return (among(lists, word) || ...); };
    if (in(" event id timestamp received_at node ")) {
        return true;
    }
    switch (kind) {
        case EventKind::kClientConnected:
            return in(kOfConnection, " session_present clean_start session_expiry ");
        case EventKind::kClientConnack:
            return in(kOfConnection, " session_present clean_start session_expiry reason ");
        case EventKind::kClientDisconnected:
            return in(kOfConnection, " session_expiry reason cause ");
        case EventKind::kClientRefused:
            return in(" clientid peerhost product device cause ");
        case EventKind::kSessionSubscribed:
        case EventKind::kSessionUnsubscribed:
            return in(kOfConnection, " topic qos ");
        case EventKind::kMessageDelivered:
        case EventKind::kMessageAcked:
            return in(kOfConnection, kOfMessage, " from_clientid ");
        case EventKind::kMessageDropped:
            return in(kOfConnection, kOfMessage, " from_clientid reason ");
        case EventKind::kQueueDeadLetter:
            return in(kOfMessage, " clientid queue sink dead_letter reason key ");
        case EventKind::kRuleFailed:
            return !of_events(field) || in(" rule failures reason ");
        case EventKind::kShadowUpdated:
        case EventKind::kCommandEnded:
            return in(kOfMessage, " clientid ");
        case EventKind::kJobStopped:
        case EventKind::kAlarmRaised:
        case EventKind::kAlarmCleared:
            break;
    }
    return in(kOfMessage);
}

std::span<const std::string_view> reasons_of(EventKind kind) {
    static constexpr std::string_view kConnack[] = {"success", "quota_exceeded",
                                                    "client_identifier_not_valid"};
    static constexpr std::string_view kDisconnected[] = {"normal", "with_will", "lost",
                                                         "taken_over", "gateway_lost"};
    static constexpr std::string_view kDropped[] = {"no_subscribers", "inbox_full", "expired",
                                                    "cleared"};
    static constexpr std::string_view kFailed[] = {"type",    "arithmetic", "budget",
                                                   "missing", "template",   "late"};
    switch (kind) {
        case EventKind::kRuleFailed:
            return kFailed;
        case EventKind::kClientConnack:
            return kConnack;
        case EventKind::kClientDisconnected:
            return kDisconnected;
        case EventKind::kMessageDropped:
            return kDropped;
        default:
            return {};
    }
}

std::string lower_case(std::string_view text) {
    std::string out(text);
    absl::AsciiStrToLower(&out);
    return out;
}

}  // namespace causeway::rules
