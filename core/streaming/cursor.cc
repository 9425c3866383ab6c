#include "core/streaming/cursor.h"

#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/message/command_parts.h"
#include "core/streaming/cursor_fields.h"

namespace causeway::streaming::cursor {
namespace {

constexpr std::string_view kJobsPrefix{"\0j", 2};
constexpr flat::Refuse kStrictness = flat::Refuse::kOverflow;

}  // namespace

Publish publish_of(const Advance& advance, const Effect& effect) {
    Publish publish;
    publish.topic = effect.topic;
    publish.client_id = effect.client_id;
    publish.body = effect.body;
    publish.outputs = effect.outputs;
    publish.qos = advance.qos;
    publish.outputs_only = advance.job.kind == Kind::kBackfill;
    return publish;
}

void encode(const CommandHeader& header, const Command& command, std::string& out) {
    encode_header({CommandKind::kCursor, header.stream, header.seq, header.behind}, out);
    flat::write(command, out);
}
bool decode(ByteReader& in, Command& out) { return flat::read<kStrictness>(in, out); }

void encode(const Answer& answer, std::string& out) { flat::write(answer, out); }
bool decode(std::string_view in, Answer& out) { return flat::read<kStrictness>(in, out); }

void encode(const Job& job, std::string& out) { flat::write(job, out); }
bool decode(std::string_view in, Job& out) { return flat::read<kStrictness>(in, out); }

void encode(const Cursor& cursor, std::string& out) { flat::write(cursor, out); }
bool decode(std::string_view in, Cursor& out) { return flat::read<kStrictness>(in, out); }

void encode(const View& view, std::string& out) { flat::write(view, out); }
bool decode(std::string_view in, View& out) { return flat::read<kStrictness>(in, out); }

std::string record_key_of(const Query& query) { return flat::prefixed(kJobsPrefix, query); }

std::optional<Query> query_of(std::string_view record_key) {
    return flat::read_prefixed<Query>(kJobsPrefix, record_key);
}

}  // namespace causeway::streaming::cursor
