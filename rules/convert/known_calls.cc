#include "rules/convert/known_calls.h"

#include <algorithm>
#include <string>

namespace causeway::rules {
namespace {

constexpr StaticType kAnyType = StaticType::kAny;
constexpr StaticType kTextType = StaticType::kText;
constexpr StaticType kNumberType = StaticType::kNumber;
constexpr StaticType kBooleanType = StaticType::kBoolean;
constexpr StaticType kArrayType = StaticType::kArray;
constexpr StaticType kObjectType = StaticType::kObject;

constexpr std::string_view kOnlyAscii = "it changes only ASCII letters here";
constexpr std::string_view kInUtc = "it writes UTC as Z, where EMQX writes its machine's offset";
constexpr std::string_view kOwnDecoding =
    "docs/rules/payloads.md says how values are named and typed";

constexpr KnownCall kCallsOfEmqx[] = {
    {"clientid username qos msgid peerhost clientip flags map_new random uuid_v4 uuid_v4_no_hyphen",
     ""},
    {"topic", "K"},
    {"flag", "k"},
    {"payload", "k", "map_get($1, payload())"},
    {"abs acos acosh asin asinh atan atanh ceil cos cosh exp floor log10 log2 round sin sinh sqrt "
     "tan tanh bitnot float bool",
     "n"},
    {"fmod power mod bitand bitor bitxor bitsr", "nn"},
    {"bitsl", "nn", "", kAnyType, "bits beyond 64 are lost here"},
    {"log", "n", "ln($1)", kNumberType},
    {"int", "n", "coalesce(floor(number($1)), int($1))", kNumberType},
    {"float", "nk", "round(float($1), $2)", kNumberType},
    {"float2str", "nk", R"(regex_replace(float2str($1, $2), '^-?\d+$', '\0.0'))", kTextType},
    {"str str_utf8", "a",
     R"((CASE WHEN is_float($1) THEN regex_replace(float2str(number($1), 10), '^-?\d+$', '\0.0') )"
     "ELSE str($1) END)",
     kTextType},
    {"is_null_var is_not_null_var is_bool is_int is_float is_num is_map is_array json_encode", "a"},
    {"is_null", "a", "($1 IS UNDEFINED)", kBooleanType},
    {"is_not_null", "a", "($1 IS NOT UNDEFINED)", kBooleanType},
    {"is_str", "a", "(is_str($1) OR is_bytes($1))", kBooleanType},
    {"is_empty", "t", "", kAnyType, "the text '{}' is not empty here"},
    {"eq", "aa", "coalesce(eq($1, $2), FALSE)", kBooleanType},
    {"contains", "at", "coalesce(contains($1, $2), FALSE)", kBooleanType},
    {"trim ltrim rtrim reverse strlen ascii unescape bitsize bytesize md5 sha sha256 base64_encode "
     "base64_decode json_decode hexstr2bin gzip gunzip zip unzip zip_compress zip_uncompress map "
     "first last length",
     "t"},
    {"lower upper", "t", "", kAnyType, kOnlyAscii},
    {"bin2hexstr", "t", "upper(bin2hexstr($1))", kTextType},
    {"concat", "aa+"},
    {"concat", "t", "join_to_string('', $1)", kTextType},
    {"sprintf", "kA+"},
    {"rm_prefix", "tt"},
    {"substr", "tnN"},
    {"find tokens", "ttK"},
    {"split", "tt", "split($1, $2, 'trim')", kArrayType},
    {"split", "ttk"},
    {"replace", "tttK"},
    {"pad", "tnK"},
    {"pad", "tnkt", "", kAnyType, "a fill of several characters is cut to the length here"},
    {"regex_match", "tk"},
    {"regex_replace", "tkk"},
    {"regex_extract", "tk", "coalesce(regex_extract($1, $2), [])", kArrayType},
    {"join_to_string", "tT"},
    {"join_to_sql_values_string", "t", "", kAnyType, "a quote in a text is doubled here"},
    {"hash", "kt"},
    {"subbits", "tnNKKK", "", kAnyType, "bits that reach beyond the end are undefined here"},
    {"nth", "nt"},
    {"sublist", "ntT"},
    {"map_get mget", "toA"},
    {"map_put mput", "kao"},
    {"map_size", "o"},
    {"map_keys", "o", "array_sort(map_keys($1))", kArrayType},
    {"map_values", "o", "(FOREACH array_sort(map_keys($1)) AS key_ DO get($1, key_))", kArrayType},
    {"map_to_entries", "o",
     "(FOREACH array_sort(map_keys($1)) AS key_ DO {'key': key_, 'value': get($1, key_)})",
     kArrayType},
    {"now_timestamp", "K"},
    {"now_rfc3339", "K", "", kAnyType, kInUtc},
    {"unix_ts_to_rfc3339", "nK", "", kAnyType, kInUtc},
    {"rfc3339_to_unix_ts", "tT"},
    {"format_date", "kkkN"},
    {"date_to_unix_ts", "ttt"},
    {"date_to_unix_ts", "tttt", "", kAnyType,
     "if the format has an offset, the text needs one here"},
    {"timezone_to_offset_seconds", "t"},
    {"sparkplug_decode spb_decode", "t", "decode($1, 'sparkplug')", kObjectType, kOwnDecoding},
    {"sparkplug_encode spb_encode", "t", "encode($1, 'sparkplug')", kTextType, kOwnDecoding},
    {"schema_decode", "tt", "decode($2, $1)", kAnyType, kOwnDecoding},
    {"schema_decode", "ttt", "decode($2, $1, $3)", kAnyType, kOwnDecoding},
    {"schema_encode", "tt", "encode($2, $1)", kTextType, kOwnDecoding},
    {"schema_encode", "ttt", "encode($2, $1, $3)", kTextType, kOwnDecoding},
};

// cast(x AS int) is looked up as cast_int(x).
constexpr KnownCall kCallsOfAws[] = {
    {"clientid timestamp traceid newuuid rand", ""},
    {"topic", "I"},
    {"sourceip", "", "peerhost()", kTextType},
    {"sql_version", "", "'2016-03-23'", kTextType},
    {"get_user_properties", "k", "[get(user_properties, $1)]", kArrayType,
     "a repeated property has only its last value"},
    {"abs acos asin atan ceil cos cosh exp floor ln round sign sin sinh sqrt tan tanh", "n"},
    {"atan2 power", "nn"},
    {"log", "n", "log10($1)", kNumberType},
    {"trunc", "nk"},
    {"mod remainder", "nn",
     "(CASE WHEN is_int($1) AND is_int($2) THEN mod($1, $2) ELSE fmod($1, $2) END)", kNumberType},
    {"bitand bitor bitxor", "ii"},
    {"bitnot chr", "i"},
    {"isnull isundefined", "a"},
    {"nanvl", "aa", "coalesce($1, $2)"},
    {"cast_int cast_integer", "a",
     "(CASE WHEN is_bool($1) THEN int($1) WHEN is_not_null($1) THEN floor(number($1)) END)",
     kNumberType},
    {"cast_decimal cast_double", "a",
     "(CASE WHEN is_bool($1) THEN int($1) WHEN is_not_null($1) THEN number($1) END)", kNumberType},
    {"cast_string cast_text cast_ntext cast_varchar cast_nvarchar", "t", "$1", kTextType},
    {"cast_bool cast_boolean", "a",
     "(CASE WHEN is_num($1) THEN number($1) <> 0 WHEN lower(str($1)) IN ('true', 'false') THEN "
     "lower(str($1)) = 'true' END)",
     kBooleanType},
    {"trim ltrim rtrim numbytes md5 sha1 sha224 sha256 sha384 sha512", "t"},
    {"length", "t", "strlen($1)", kNumberType},
    {"lower upper", "t", "", kAnyType, kOnlyAscii},
    {"concat", "t+"},
    {"startswith endswith indexof time_to_epoch", "tt"},
    {"replace", "ttt"},
    {"substring", "tiI"},
    {"lpad", "ti", "concat(repeat(' ', $2), $1)", kTextType},
    {"rpad", "ti", "concat($1, repeat(' ', $2))", kTextType},
    {"regexp_matches regexp_substr", "tk"},
    {"regexp_replace", "tkk"},
    {"parse_time", "kiK"},
    {"get", "aa"},
    {"transform", "toa"},
    {"encode", "tk"},
    {"decode", "tt",
     "(CASE WHEN is_json(base64_decode($1)) THEN json_decode(base64_decode($1)) ELSE "
     "base64_decode($1) END)"},
};

constexpr std::string_view kFromZero = "characters count from 0 here, and the end is left out";
constexpr std::string_view kSmallDigest = "the digest has small letters here";

constexpr KnownCall kCallsOfTencent[] = {
    {"payloadlen requestid newuuid", ""},
    {"topic", "N"},
    {"timestamp", "", "(timestamp() div 1000)", kNumberType,
     "it is taken to give seconds; for milliseconds write timestamp()"},
    {"randint", "nn"},
    {"lower upper", "t", "", kAnyType, kOnlyAscii},
    {"concat", "t+"},
    {"replace", "ttt"},
    {"substring", "tnN", "", kAnyType, kFromZero},
    {"to_hex", "t", "", kAnyType, kSmallDigest},
    {"crypto", "tk", "", kAnyType, kSmallDigest},
};

constexpr KnownCall kCallsOfAliyun[] = {
    {"timestamp newuuid rand", ""},
    {"topic", "N"},
    {"messageid", "", "msgid()", kTextType},
    {"attribute", "t", "get(device.tags, $1)", kTextType},
    {"payload", "K", "raw_payload()", kTextType, "the payload is taken to be in UTF-8"},
    {"timestamp", "k", "parse_time($1, timestamp(), '+08:00')", kTextType,
     "the time is taken to be China's"},
    {"timestamp_utc", "k", "parse_time($1, timestamp(), 'Z')", kTextType},
    {"timestamp_utc", "", "timestamp()", kNumberType},
    {"abs asin cos cosh exp floor sin sinh tan tanh", "n"},
    {"mod power", "nn"},
    {"log", "n", "log10($1)", kNumberType},
    {"log", "nn", "(ln($1) / ln($2))", kNumberType},
    {"nanvl", "aa", "coalesce($1, $2)"},
    {"lower upper", "t", "", kAnyType, kOnlyAscii},
    {"concat", "t+"},
    {"endswith", "tt"},
    {"replace", "ttt"},
    {"substring", "tnN", "", kAnyType, kFromZero},
    {"to_base64", "t", "base64_encode($1)", kTextType},
    {"to_hex", "t", "", kAnyType, kSmallDigest},
    {"crypto", "tk", "", kAnyType, kSmallDigest},
};

}  // namespace

bool KnownCall::takes(std::string_view function, std::size_t count) const {
    const auto least =
        std::count_if(arguments.begin(), arguments.end(), [](char c) { return c >= 'a'; });
    return count >= static_cast<std::size_t>(least) &&
           (count <= arguments.size() || arguments.ends_with('+')) &&
           (" " + std::string(names) + " ").find(" " + std::string(function) + " ") !=
               std::string::npos;
}

char KnownCall::argument(std::size_t index) const {
    const std::size_t last = arguments.size() - (arguments.ends_with('+') ? 2 : 1);
    return static_cast<char>(arguments[std::min(index, last)] | 0x20);
}

std::span<const KnownCall> known_calls(Dialect dialect) {
    switch (dialect) {
        case Dialect::kEmqx:
            return kCallsOfEmqx;
        case Dialect::kAws:
            return kCallsOfAws;
        case Dialect::kTencent:
            return kCallsOfTencent;
        case Dialect::kAliyun:
            break;
    }
    return kCallsOfAliyun;
}

}  // namespace causeway::rules
