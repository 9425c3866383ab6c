#include "core/state/queue/model.h"

#include "core/state/queue/fields.h"
#include "core/state/table/row_codec.h"

namespace causeway::state {

template struct RowCodec<std::uint64_t>;
template struct RowCodec<mq::Defined>;
template struct RowCodec<PartRow>;
template struct RowCodec<JobsRow>;
template struct RowCodec<Stored>;
template struct RowCodec<MarksRow>;
template struct RowCodec<KeyRow>;
template struct RowCodec<TransactionRow>;
template struct RowCodec<DedupEntry>;
template struct RowCodec<DedupUsage>;
template struct RowCodec<DedupRange>;
template struct RowCodec<TopicRow>;
template struct RowCodec<TopicCounts>;

}  // namespace causeway::state
