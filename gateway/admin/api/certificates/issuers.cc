#include "gateway/admin/api/certificates/issuers.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "core/base/concat.h"
#include "gateway/admin/api/certificates/descriptions.h"
#include "gateway/admin/api/certificates/record_jobs.h"
#include "gateway/admin/api/devices/devices_api.h"
#include "gateway/admin/api/devices/revoked_records.h"
#include "gateway/admin/api/documents/documents_api.h"
#include "gateway/http/system.h"

namespace causeway::api {
namespace {

using registry::IssuerBook;

// A list names a certificate for a while after its end («RFC 5280» §3.3).
constexpr std::uint64_t kListedAfterEndS = std::uint64_t{7} * 86'400;
constexpr std::size_t kIssuersMax = 16;
constexpr std::uint64_t kAnnounceEveryMs = 100;
constexpr std::uint64_t kAnnounceAgainMs = 2'000;
constexpr std::uint32_t kMoveDaysDefault = 30;
constexpr std::uint32_t kMoveDaysMax = 3'650;
constexpr int kListDays = 7;
constexpr std::size_t kListWaitersMax = 256;

control::PutDocument put_of(const IssuerBook& book) {
    return {std::string(registry::kIssuerDocuments), std::string(registry::kIssuerBookName),
            book.revision, registry::to_json(book)};
}

io::HttpResponse no_such_issuer() {
    return error(404, "no such issuer; causeway issuer list shows them");
}

std::string lacks_key_of(std::string_view id) {
    return concat("this node lacks the key of the issuer ", id,
                  ": copy its two files into the node's issuer_dir");
}

Json issuer_json(const IssuerBook& book, const IssuerBook::Entry& entry, bool signs_here) {
    const char* state = entry.facts.id == book.current.id ? "current"
                        : entry.retired                   ? "retired"
                        : entry.has_signed                ? "former"
                                                          : "ready";
    return {{"id", entry.facts.id},         {"subject", entry.facts.subject},
            {"ends_s", entry.facts.ends_s}, {"state", state},
            {"signs_here", signs_here},     {"chain", entry.facts.chain_pem}};
}

}  // namespace

Issuers::Issuers(CertificateParts parts, Routes& routes)
    : parts_(std::move(parts)), announce_timer_(parts_.loop, [this] { announce(); }) {
    const auto changing = [this](auto method) {
        return with_documents(parts_.directory, with_body(std::bind_front(method, this)));
    };
    const Handler fresh_list = [this](Call& call) {
        answer_list(call.names[0], 0, std::move(call.responder));
    };
    // clang-format off
    routes.describe(kIssuerDescriptions);
    routes.add("reference/device-api.md", {
        {"GET /v1/issuers?count:bool limit", kReader,
         with_documents(parts_.directory, by(this, &Issuers::list)), "List issuers",
         "{issuers!:[{id! subject! ends_s!:int state!:current|ready|former|retired "
         "signs_here!:bool devices:int chain!}] since_s:int move_days:int}"},
        {"POST /v1/issuers/{id}/use", changes(Area::kProducts), changing(&Issuers::use),
         "Use an issuer", "{current!}", "{move_days:0..3650}"},
        {"POST /v1/issuers/{id}/retire", changes(Area::kProducts), changing(&Issuers::retire),
         "Retire an issuer", "{retired!}", "{force:bool}"},
        {"GET /v1/issuers/{id}/crl", kReader, with_documents(parts_.directory, fresh_list),
         "Get an issuer's revocation list", "application/pkix-crl"},
    });
    // clang-format on
}

void Issuers::set_own(std::vector<certs::Issuer> issuers) {
    own_ = std::move(issuers);
    announce_timer_.start(0);
}

const certs::Issuer* Issuers::own(std::string_view id) const {
    const auto found =
        std::ranges::find_if(own_, [id](const certs::Issuer& one) { return one.facts().id == id; });
    return found == own_.end() ? nullptr : &*found;
}

IssuerBook& Issuers::book() {
    if (auto documents = parts_.directory.documents(); documents != documents_) {
        book_ = registry::issuer_book_of(*documents);
        documents_ = std::move(documents);
    }
    return book_;
}

std::string Issuers::fault() {
    const std::string& current = book().current.id;
    if (own_.empty() || current.empty() || own(current) != nullptr) {
        return "";
    }
    return lacks_key_of(current) + ", or choose another with causeway issuer use";
}

// An issuer whose certificate was made anew for the same key keeps its entry, with the later end.
void Issuers::announce() {
    if (own_.empty() || is_announcing_) {
        return;
    }
    if (parts_.directory.documents() == nullptr || parts_.directory.is_provisional() ||
        parts_.directory.level() < kLevelOfEnrolment) {
        announce_timer_.start(kAnnounceEveryMs);
        return;
    }
    IssuerBook changed = book();
    const auto now = static_cast<std::int64_t>(now_s());
    std::erase_if(changed.issuers, [&](const IssuerBook::Entry& one) {
        return changed.issuers.size() >= kIssuersMax && one.facts.ends_s < now &&
               one.facts.id != changed.current.id;
    });
    for (const certs::Issuer& issuer : own_) {
        const certs::IssuerFacts& facts = issuer.facts();
        IssuerBook::Entry* known = changed.find(facts.id);
        if (known != nullptr && known->facts.ends_s < facts.ends_s) {
            known->facts = facts;
        } else if (known == nullptr && now < facts.ends_s && changed.issuers.size() < kIssuersMax) {
            changed.issuers.push_back({facts});
        }
    }
    if (changed.current.id.empty() && !changed.issuers.empty()) {
        changed.issuers.back().has_signed = true;
        changed.current = {changed.issuers.back().facts.id, now_s(), 0};
    }
    if (registry::to_json(changed) == registry::to_json(book_)) {
        return;
    }
    is_announcing_ = true;
    parts_.node.propose(parts_.loop, put_of(changed), [this](const node::Answer&) {
        is_announcing_ = false;
        announce_timer_.start(kAnnounceAgainMs);
    });
}

void Issuers::count_devices(bool with_pending,
                            absl::AnyInvocable<void(std::optional<DeviceCounts>)> take) {
    auto counts = std::make_shared<DeviceCounts>();
    const auto count = [counts, with_pending](const Record& record) {
        const auto device = auth::decode_device(record.key, record.value);
        const auth::IssuedCertificate* in_use = device ? device->enrolled.in_use() : nullptr;
        if (in_use == nullptr) {
            return;
        }
        std::set<std::string> issuers{in_use->issuer};
        for (const auth::IssuedCertificate& one : device->enrolled.certificates) {
            if (with_pending && one.is_live()) {
                issuers.insert(one.issuer);
            }
        }
        for (const std::string& issuer : issuers) {
            ++(*counts)[issuer];
        }
    };
    scan_all_sets(parts_.records, "", count, [counts, told = std::move(take)](bool whole) mutable {
        told(whole ? std::optional(*counts) : std::nullopt);
    });
}

void Issuers::list(Call& call) {
    const std::string count = call.request.query_value("count").value_or("false");
    if (count != "true" && count != "false") {
        call.responder.respond(error(400, "count is true or false"));
        return;
    }
    Json answer{{"issuers", Json::array()}};
    for (const IssuerBook::Entry& entry : book().issuers) {
        answer["issuers"].push_back(issuer_json(book_, entry, own(entry.facts.id) != nullptr));
    }
    if (!book_.current.id.empty()) {
        answer["since_s"] = book_.current.since_s;
        answer["move_days"] = book_.current.move_days;
    }
    if (count == "false" || book_.issuers.empty()) {
        call.responder.respond(ok(answer));
        return;
    }
    count_devices(false, [answer, to = std::move(call.responder)](
                             std::optional<DeviceCounts> counts) mutable {
        if (!counts) {
            to.respond(retry_in_a_second("a set does not answer: try again"));
            return;
        }
        for (Json& issuer : answer["issuers"]) {
            issuer["devices"] = (*counts)[issuer["id"].get<std::string>()];
        }
        to.respond(ok(answer));
    });
}

void Issuers::store(const IssuerBook& changed, io::HttpResponder responder, const Json& answer) {
    parts_.node.propose(parts_.loop, put_of(changed),
                        [answer, to = std::move(responder)](const node::Answer& done) mutable {
                            to.respond(done.ok ? ok(answer) : refusal_of(done));
                        });
}

void Issuers::use(Call& call, JsonFields& body) {
    const auto move_days = body.number("move_days", 0, kMoveDaysMax);
    if (refuse_problem(body, call.responder)) {
        return;
    }
    const std::string& id = call.names[0];
    IssuerBook changed = book();
    IssuerBook::Entry* entry = changed.find(id);
    if (entry == nullptr) {
        call.responder.respond(no_such_issuer());
    } else if (own(id) == nullptr) {
        call.responder.respond(error(409, lacks_key_of(id)));
    } else if (std::cmp_less_equal(entry->facts.ends_s, now_s())) {
        call.responder.respond(error(409, "the issuer has ended: make another"));
    } else {
        entry->has_signed = true;
        entry->retired = false;
        if (changed.current.id != id) {
            changed.current = {id, now_s(), kMoveDaysDefault};
        }
        changed.current.move_days = move_days.value_or(changed.current.move_days);
        store(changed, std::move(call.responder), {{"current", id}});
    }
}

void Issuers::retire(Call& call, JsonFields& body) {
    const bool force = body.flag("force");
    if (refuse_problem(body, call.responder)) {
        return;
    }
    const std::string& id = call.names[0];
    IssuerBook changed = book();
    IssuerBook::Entry* entry = changed.find(id);
    if (entry == nullptr || changed.current.id == id) {
        call.responder.respond(
            entry == nullptr
                ? no_such_issuer()
                : error(409, "it is the current issuer: choose another with causeway issuer use"));
        return;
    }
    if (std::exchange(entry->retired, true) || force) {
        store(changed, std::move(call.responder), {{"retired", id}});
        return;
    }
    count_devices(true, [this, id, changed, to = std::move(call.responder)](
                            std::optional<DeviceCounts> counts) mutable {
        if (!counts) {
            to.respond(retry_in_a_second("nothing was done: a set does not answer; try again"));
        } else if (const std::uint64_t left = (*counts)[id]; left != 0) {
            to.respond(error(
                409, concat("devices that still have a certificate of this issuer, "
                            "and would be locked out: ",
                            std::to_string(left), "; wait until they have renewed, or force it")));
        } else {
            store(changed, std::move(to), {{"retired", id}});
        }
    });
}

void Issuers::make_list(const certs::Issuer& issuer,
                        absl::AnyInvocable<void(io::HttpResponse)> take) {
    struct Making {
        std::vector<certs::ListEntry> entries;
        absl::AnyInvocable<void(io::HttpResponse)> take;
        Result<std::string> der{};
    };
    auto job = std::make_shared<Making>(Making{{}, std::move(take)});
    const auto collect = [job, id = issuer.facts().id, now = now_s()](const Record& record) {
        for (const RevokedOfDevice::Entry& one : decode_revoked(record.value).entries) {
            if (one.certificate.issuer == id && now <= one.certificate.ends_s + kListedAfterEndS) {
                job->entries.push_back(
                    {one.certificate.serial, static_cast<std::int64_t>(one.revoked_s), one.reason});
            }
        }
    };
    const auto sign = [job, issuer] { job->der = issuer.revocation_list(job->entries, kListDays); };
    const auto answer = [job] {
        job->take(job->der ? io::HttpResponse{200, "application/pkix-crl", *job->der, {}, false, {}}
                           : error(500, job->der.error().message));
    };
    scan_all_sets(parts_.records, std::string(kRevokedRecordPrefix), collect,
                  [this, job, sign, answer](bool whole) {
                      if (!whole || !parts_.offload(true, sign, answer)) {
                          job->take(retry_in_a_second("the list cannot be made now: try again"));
                      }
                  });
}

void Issuers::answer_list(const std::string& id, MonoMs age_max_ms, io::HttpResponder responder) {
    const certs::Issuer* issuer = own(id);
    if (issuer == nullptr) {
        responder.respond(book().find(id) == nullptr ? no_such_issuer()
                                                     : error(409, lacks_key_of(id)));
        return;
    }
    if (age_max_ms == 0) {
        make_list(*issuer, [to = std::move(responder)](io::HttpResponse answer) mutable {
            to.respond(std::move(answer));
        });
        return;
    }
    MadeList& made = lists_[id];
    if (made.made_at != 0 && parts_.loop.now_ms() < made.made_at + age_max_ms) {
        responder.respond(made.answer);
    } else if (made.waiting.size() >= kListWaitersMax) {
        responder.respond(retry_in_a_second("the list is being made: try again"));
    } else if (made.waiting.push_back(std::move(responder)); made.waiting.size() == 1) {
        make_list(*issuer, [this, &made](io::HttpResponse answer) {
            made.made_at = answer.status == 200 ? parts_.loop.now_ms() : 0;
            made.answer = std::move(answer);
            for (io::HttpResponder& waiter : std::exchange(made.waiting, {})) {
                waiter.respond(made.answer);
            }
        });
    }
}

}  // namespace causeway::api
