// The codec of what fields.h describes; declared in model.h.
#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/keyed/fields.h"

namespace causeway::keyed {
namespace {

constexpr std::string_view kQueryPrefix{"\0k", 2};

// Without flat::read(), which would inline each of these large descriptions.
template <typename Record>
bool read_anew(std::string_view bytes, Record& out) {
    out = Record{};
    ByteReader in(bytes);
    flat::Reader<flat::Refuse::kOverflow> reader(in);
    fields(reader, out);
    return !in.failed();
}

}  // namespace

Totals& Totals::operator+=(const Totals& other) {
    for (const auto member :
         {&Totals::keys, &Totals::bytes, &Totals::timers, &Totals::held_back, &Totals::late,
          &Totals::repeated, &Totals::refused, &Totals::expired, &Totals::dropped}) {
        this->*member += other.*member;
    }
    return *this;
}

void encode(const Observation& observation, std::string& out) { flat::write(observation, out); }
void encode(const Recall& recall, std::string& out) { flat::write(recall, out); }
void encode(const Row& row, std::string& out) { flat::write(row, out); }
void encode(const View& view, std::string& out) { flat::write(view, out); }
bool decode(std::string_view in, Observation& out) { return read_anew(in, out); }
bool decode(std::string_view in, Recall& out) { return read_anew(in, out); }
bool decode(std::string_view in, Row& out) { return read_anew(in, out); }
bool decode(std::string_view in, View& out) { return read_anew(in, out); }

std::string record_key_of(const Query& query) {
    std::string key(kQueryPrefix);
    flat::write(query, key);
    return key;
}

std::optional<Query> query_of(std::string_view record_key) {
    Query query;
    if (!record_key.starts_with(kQueryPrefix) ||
        !read_anew(record_key.substr(kQueryPrefix.size()), query)) {
        return std::nullopt;
    }
    return query;
}

}  // namespace causeway::keyed
