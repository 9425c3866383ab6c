#include "core/state/queue/model.h"

#include "core/state/queue/fields.h"
#include "core/state/table/row_codec.h"
#include "core/state/table/tables.h"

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

bool load_rows_with_prefix(Kv& kv, const std::string& prefix, Kv::Visitor take) {
    bool ok = true;
    kv.scan(prefix, after_prefix(prefix), [&](std::string_view key, std::string_view row) {
        ok = take(key, row);
        return ok;
    });
    return ok;
}

}  // namespace causeway::state
