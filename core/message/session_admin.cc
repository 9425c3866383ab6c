#include "core/message/session_admin.h"

#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/message/command_parts.h"
#include "core/message/session_admin_fields.h"

namespace causeway::session_admin {
namespace {

constexpr std::string_view kQueryPrefix{"\0S", 2};
constexpr flat::Refuse kRefuses = flat::Refuse::kOverflow;

}  // namespace

std::string record_key_of(const Query& query) { return flat::prefixed(kQueryPrefix, query); }

std::optional<Query> query_of(std::string_view record_key) {
    return flat::read_prefixed<Query>(kQueryPrefix, record_key);
}

void encode(const View& view, std::string& out) { flat::write(view, out); }
bool decode(std::string_view in, View& out) { return flat::read<kRefuses>(in, out); }

void encode(const CommandHeader& header, const Command& command, std::string& out) {
    encode_header({CommandKind::kSteer, header.stream, header.seq, header.behind}, out);
    flat::write(command, out);
}
bool decode(ByteReader& in, Command& out) { return flat::read<kRefuses>(in, out); }

void encode(const Answer& answer, std::string& out) { flat::write(answer, out); }
bool decode(std::string_view in, Answer& out) { return flat::read<kRefuses>(in, out); }

}  // namespace causeway::session_admin
