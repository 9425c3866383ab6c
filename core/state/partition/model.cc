#include "core/state/partition/fields.h"
#include "core/state/table/row_codec.h"

namespace causeway::state {

template struct RowCodec<streaming::Definition>;
template struct RowCodec<BatchRow>;
template struct RowCodec<Partition>;
template struct RowCodec<ProducerRow>;
template struct RowCodec<UndefinedStreamRecordRow>;
template struct RowCodec<StreamTotalsRow>;
template struct RowCodec<UnreadOffsetsRow>;

}  // namespace causeway::state
