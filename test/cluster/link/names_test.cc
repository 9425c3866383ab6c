// Peers that are known by a DNS name, announce another place than they listen at, or share a
// certificate. Names that move or do not resolve need a resolver of their own:
// test/e2e/chart_test.py.
#include "test/cluster/link/support.h"

namespace causeway::link {
namespace {

void show_pool_certificate(Node& node, const std::string& name) {
    const auto contexts = Certs::get().contexts("nodes/pool-_");
    node.options.server = contexts.server;
    node.options.client = contexts.client;
    node.options.name = name;
}

TEST(Names, APeerIsFoundByTheNameThatItAnnounces) {
    Two nodes;
    nodes.b.open().links.reset();  // to learn a free port
    nodes.b.options.announced = {"localhost", nodes.b.options.port};
    nodes.a.open();
    nodes.b.open();
    nodes.a.links->set_peers({{NodeId(2), "b", "127.0.0.1", 1}});
    nodes.b.links->set_peers({nodes.a.address()});
    ASSERT_TRUE(run_until(nodes.loop, [&] { return nodes.a.peer().open; }));
    EXPECT_EQ(nodes.a.remotes.front().place, nodes.b.options.announced);
}

TEST(Names, ALookupMayOutliveItsLinks) {
    Two nodes;
    nodes.a.open().links->set_peers({{NodeId(2), "b", "localhost", 1}});
    ASSERT_TRUE(run_until(nodes.loop, [&] { return nodes.a.peer().name == "b"; }));
    nodes.a.links.reset();
}

TEST(Names, OneCertificateServesAllNamesThatBeginAlike) {
    Two nodes;
    show_pool_certificate(nodes.a, "pool-0");
    show_pool_certificate(nodes.b, "pool-7f9c");
    EXPECT_TRUE(nodes.connect());
}

TEST(Names, ASharedCertificateServesNoOtherName) {
    Two nodes;
    show_pool_certificate(nodes.b, "b");
    nodes.open();
    ASSERT_TRUE(run_until(nodes.loop, [&] {
        return nodes.a.peer().certificates_refused > 0 && !nodes.b.refusals.empty();
    }));
    EXPECT_FALSE(nodes.a.has_seen("up 2") || nodes.a.has_seen("connected 2"));
}

TEST(Names, AnotherHolderOfTheCertificateIsNotThePeer) {
    Two nodes;
    show_pool_certificate(nodes.b, "pool-2");
    nodes.a.open();
    nodes.b.open().links->set_peers({nodes.a.address()});
    nodes.a.links->set_peers({{NodeId(2), "pool-1", "127.0.0.1", nodes.b.options.port}});
    ASSERT_TRUE(run_until(nodes.loop, [&] { return nodes.a.peer().handshakes_refused > 0; }));
    EXPECT_THAT(nodes.a.peer().last_error, HasSubstr("it says it is pool-2"));
}

}  // namespace
}  // namespace causeway::link
