// The codec of all that core/queue/fields.h describes.
#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/message/command_parts.h"
#include "core/queue/fields.h"

namespace causeway::mq {
namespace {

constexpr std::string_view kQueryPrefix{"\0?", 2};

// A string that grew by itself would copy the payloads again and again.
void write_sized(const auto& record, std::string& out) {
    out.reserve(out.size() + flat::size_of(record));
    flat::write(record, out);
}

template <typename T>
std::vector<T> read_all(std::string_view bytes) {
    std::vector<T> all;
    for (ByteReader in(bytes); !in.at_end();) {
        if (!flat::read_large(in, all.emplace_back())) {
            all.pop_back();
        }
    }
    return all;
}

}  // namespace

Counts& Counts::operator+=(const Counts& other) {
    for (const CountField& count : kCountFields) {
        this->*count.member += other.*count.member;
    }
    return *this;
}

void append(const Attempt& attempt, std::string& attempts) { flat::write(attempt, attempts); }
std::vector<Attempt> attempts_of(std::string_view attempts) { return read_all<Attempt>(attempts); }
void append(const Held& held, std::string& messages) { flat::write(held, messages); }
std::vector<Held> messages_of(std::string_view messages) { return read_all<Held>(messages); }

void encode(const CommandHeader& header, const Command& command, std::string& out) {
    encode_header({CommandKind::kQueue, header.stream, header.seq, header.behind}, out);
    encode(command, out);
}
void encode(const Command& command, std::string& out) { write_sized(command, out); }
bool decode(ByteReader& in, Command& out) { return flat::read_large(in, out); }

void encode(const Answer& answer, std::string& out) { write_sized(answer, out); }
bool decode(std::string_view in, Answer& out) { return flat::read_large(in, out); }

std::string record_key_of(const Query& query) { return flat::prefixed(kQueryPrefix, query); }
std::optional<Query> query_of(std::string_view record_key) {
    return flat::read_prefixed<Query>(kQueryPrefix, record_key);
}

void encode(const View& view, std::string& out) { flat::write(view, out); }
bool decode(std::string_view in, View& out) { return flat::read_large(in, out); }

}  // namespace causeway::mq
