#include "core/state/queue/model.h"

#include "core/state/queue/fields.h"
#include "core/state/table/row_codec.h"

namespace causeway::state {

template struct RowCodec<std::uint64_t>;
template struct RowCodec<mq::Defined>;
template struct RowCodec<QueuePartRow>;
template struct RowCodec<QueueJobsRow>;
template struct RowCodec<StoredMessage>;
template struct RowCodec<DeliveryStatesRow>;
template struct RowCodec<OrderingKeyRow>;
template struct RowCodec<TransactionRow>;
template struct RowCodec<DedupEntry>;
template struct RowCodec<DedupScopeBytes>;
template struct RowCodec<DedupArrivalNumbers>;
template struct RowCodec<TopicRow>;
template struct RowCodec<TopicCounts>;

}  // namespace causeway::state
