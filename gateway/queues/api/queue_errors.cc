#include "gateway/queues/api/queue_errors.h"

namespace causeway::api {
namespace {

// An @ stands for the queue.
Error pattern_of(mq::Fault fault) {
    using F = mq::Fault;
    switch (fault) {
        case F::kInvalid:
            return {400, "invalid", "the request contradicts itself, as with one message twice"};
        case F::kNotFound:
            return {404, "not_found", "no such queue: @; a PUT or its first message makes it"};
        case F::kConflict:
            return Error::conflict("@");
        case F::kTooMany:
            return {507, "too_many",
                    "either there are too many queues or topics for @, or the caller is at its "
                    "share or quota: delete some"};
        case F::kFull:
            return {507, "full",
                    "quota exceeded: either the queue @ is full, or its owner is at its share or "
                    "quota, in which remembered ids count too; consume from it, or raise its "
                    "max_messages or max_bytes, or the quota"};
        case F::kTooLarge:
            return {413, "too_large",
                    "the payload exceeds max_message_bytes of @: send less, or raise that"};
        case F::kBadReceipt:
            return {
                409, "bad_receipt",
                "the receipt holds no message of @: it was used already or is of another queue, or "
                "the message was received again or is gone; use the receipt of the latest receive"};
        case F::kLeaseOver:
            return {409, "lease_over",
                    "the lease has ended, and @ will hand the message out again: extend it in "
                    "time, or raise visibility_timeout_s"};
        case F::kNoTransaction:
            return {404, "no_transaction",
                    "@ has no such transaction: it was never prepared, or ended over a day ago"};
        case F::kCommitted:
            return {409, "committed", "the transaction is committed for good: take a new id"};
        case F::kRolledBack:
            return {409, "rolled_back",
                    "the transaction was rolled back or has timed out: take a new id"};
        case F::kBusy:
            return {409, "busy", "a job runs on @ already: wait for its end, or cancel it"};
        case F::kNoJob:
            return {404, "no_job", "@ has no such job among its last ten: list its jobs"};
        case F::kNoRewind:
            return {409, "no_rewind", "@ keeps nothing that was acknowledged: give it a rewind_s"};
        case F::kDiskFull:
            return Error::of(CallError::kDiskFull);
        case F::kUpgrading:
            return {503, "upgrading",
                    "nothing was done: discard_filtered and allow_qos0 can be used once the "
                    "upgrade is finished"};
        case F::kUnavailable:
            return Error::of(CallError::kUnavailable);
        case F::kMoved:
            return {409, "moved",
                    "its message has moved to another set as the hub grew, and those of other "
                    "receipts have not: with send, acknowledge each receive apart"};
        case F::kNone:
        case F::kUnknown:
            break;
    }
    return Error::of(CallError::kUnknown);
}

}  // namespace

Error queue_error(mq::Fault fault, std::string_view queue) {
    Error told = pattern_of(fault);
    if (const std::size_t at = told.text.find('@'); at != std::string::npos) {
        told.text.replace(at, 1, queue);
    }
    if (fault == mq::Fault::kTooMany || fault == mq::Fault::kFull) {
        told.text += kSeeUsage;
    }
    return told;
}

}  // namespace causeway::api
