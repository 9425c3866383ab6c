// The codec of what fields.h describes; declared in model.h and search.h.
#include <numeric>

#include "core/base/concat.h"
#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/message/body.h"
#include "core/message/command_parts.h"
#include "core/shadow/fields.h"

namespace causeway::shadow {
namespace {

constexpr std::string_view kQueryPrefix{"\0$", 2};
constexpr std::string_view kSearchPrefix{"\0*", 2};

template <typename Record>
bool read_anew(auto&& in, Record& out) {
    out = Record{};
    return flat::read_large(in, out);
}

}  // namespace

std::uint64_t Counts::sum() const {
    return std::accumulate(all.begin(), all.end(), std::uint64_t{0});
}

Totals& Totals::operator+=(const Totals& other) {
    for (const auto member :
         {&Totals::rows, &Totals::bytes, &Totals::shadows, &Totals::changes, &Totals::rejected}) {
        this->*member += other.*member;
    }
    for (std::size_t state = 0; state < kStateNames.size(); ++state) {
        commands.all.at(state) += other.commands.all.at(state);
    }
    return *this;
}

bool takes_space(const Request& request) {
    const Request::Action& action = request.action;
    return std::holds_alternative<UpdateShadow>(action) ||
           std::holds_alternative<DeviceCommand>(action) ||
           std::holds_alternative<DefineJob>(action) || std::holds_alternative<Enroll>(action);
}

void encode(const CommandHeader& header, const Request& request, std::string& out) {
    encode_header({CommandKind::kShadow, header.stream, header.seq, header.behind}, out);
    encode(request, out);
}
bool decode(ByteReader& in, Request& out) { return read_anew(in, out); }

void encode(const Request& request, std::string& out) { flat::write(request, out); }
bool decode(std::string_view in, Request& out) { return read_anew(unmarked(in), out); }

void encode(const Answer& answer, std::string& out) { flat::write(answer, out); }
void encode(const Offer& offer, std::string& out) { flat::write(offer, out); }
void encode(const ShadowRow& row, std::string& out) { flat::write(row, out); }
void encode(const CommandRow& row, std::string& out) { flat::write(row, out); }
void encode(const JobRow& row, std::string& out) { flat::write(row, out); }
void encode(const JobDeviceRow& row, std::string& out) { flat::write(row, out); }
void encode(const Totals& row, std::string& out) { flat::write(row, out); }
bool decode(std::string_view in, Answer& out) { return read_anew(in, out); }
bool decode(std::string_view in, Offer& out) { return read_anew(in, out); }
bool decode(std::string_view in, ShadowRow& out) { return read_anew(in, out); }
bool decode(std::string_view in, CommandRow& out) { return read_anew(in, out); }
bool decode(std::string_view in, JobRow& out) { return read_anew(in, out); }
bool decode(std::string_view in, JobDeviceRow& out) { return read_anew(in, out); }
bool decode(std::string_view in, Totals& out) { return read_anew(in, out); }

std::string record_key_of(const Query& query) { return flat::prefixed(kQueryPrefix, query); }

std::optional<Query> query_of(std::string_view record_key) {
    return flat::read_prefixed<Query>(kQueryPrefix, record_key);
}

std::string record_key_of(const Search& search) { return flat::prefixed(kSearchPrefix, search); }

std::optional<Search> search_of(std::string_view record_key) {
    return flat::read_prefixed<Search>(kSearchPrefix, record_key);
}

void encode(const SearchSlice& slice, std::string& out) { flat::write(slice, out); }
bool decode(std::string_view in, SearchSlice& out) { return read_anew(in, out); }

std::string news_of(std::string_view device, std::string_view id) {
    return concat("$", device, "/", id);
}

}  // namespace causeway::shadow
