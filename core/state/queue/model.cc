#include "core/state/queue/model.h"

#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/state/queue/fields.h"

namespace causeway::state {

template <typename Row>
void RowCodec<Row>::write(const Row& row, std::string& out) {
    flat::Append sink(out);
    flat::Writer writer(sink);
    flat::element(writer, row);
}

template <typename Row>
bool RowCodec<Row>::read(ByteReader& in, Row& row) {
    flat::Reader<flat::Refuse::kNothingMore> reader(in);
    flat::element(reader, row);
    return !in.failed();
}

template struct RowCodec<std::uint64_t>;
template struct RowCodec<mq::Defined>;
template struct RowCodec<PartRow>;
template struct RowCodec<JobsRow>;
template struct RowCodec<Stored>;
template struct RowCodec<MarksRow>;
template struct RowCodec<KeyRow>;
template struct RowCodec<TransactionRow>;
template struct RowCodec<Recollection>;
template struct RowCodec<RecollectionRange>;
template struct RowCodec<TopicRow>;
template struct RowCodec<TopicCounts>;

}  // namespace causeway::state
