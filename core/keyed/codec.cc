// Implements encode() and decode() of model.h from the descriptions in fields.h.
#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/keyed/fields.h"

namespace causeway::keyed {
namespace {

constexpr std::string_view kQueryPrefix{"\0k", 2};

// Decodes a record. It avoids flat::read(), which would inline each large description.
template <typename Record>
bool decode_record(std::string_view bytes, Record& out) {
    out = Record{};
    ByteReader in(bytes);
    flat::Reader<flat::Refuse::kOverflow> reader(in);
    fields(reader, out);
    return !in.failed();
}

}  // namespace

RuleStateTotals& RuleStateTotals::operator+=(const RuleStateTotals& other) {
    using Totals = RuleStateTotals;
    for (const auto member :
         {&Totals::keys, &Totals::bytes, &Totals::fired_timers, &Totals::suppressed_by_once_per,
          &Totals::late_messages, &Totals::duplicate_messages, &Totals::refused_messages,
          &Totals::expired_keys, &Totals::dropped_runs}) {
        this->*member += other.*member;
    }
    return *this;
}

void encode(const Observation& observation, std::string& out) { flat::write(observation, out); }
void encode(const DeferredRun& run, std::string& out) { flat::write(run, out); }
void encode(const KeyState& row, std::string& out) { flat::write(row, out); }
void encode(const RuleStateView& view, std::string& out) { flat::write(view, out); }
bool decode(std::string_view in, Observation& out) { return decode_record(in, out); }
bool decode(std::string_view in, DeferredRun& out) { return decode_record(in, out); }
bool decode(std::string_view in, KeyState& out) { return decode_record(in, out); }
bool decode(std::string_view in, RuleStateView& out) { return decode_record(in, out); }

std::string record_key_of(const RuleStateQuery& query) {
    std::string key(kQueryPrefix);
    flat::write(query, key);
    return key;
}

std::optional<RuleStateQuery> query_of(std::string_view record_key) {
    RuleStateQuery query;
    if (!record_key.starts_with(kQueryPrefix) ||
        !decode_record(record_key.substr(kQueryPrefix.size()), query)) {
        return std::nullopt;
    }
    return query;
}

}  // namespace causeway::keyed
