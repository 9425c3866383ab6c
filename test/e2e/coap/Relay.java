// Californium as a relay of coap_clients.py. It also takes `resume`, which begins an abbreviated handshake.
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.eclipse.californium.core.CoapClient;
import org.eclipse.californium.core.CoapHandler;
import org.eclipse.californium.core.CoapResponse;
import org.eclipse.californium.core.coap.Request;
import org.eclipse.californium.core.config.CoapConfig;
import org.eclipse.californium.core.network.CoapEndpoint;
import org.eclipse.californium.elements.config.Configuration;
import org.eclipse.californium.elements.config.UdpConfig;
import org.eclipse.californium.scandium.DTLSConnector;
import org.eclipse.californium.scandium.config.DtlsConfig;
import org.eclipse.californium.scandium.config.DtlsConnectorConfig;
import org.eclipse.californium.scandium.dtls.pskstore.AdvancedSinglePskStore;

public class Relay {
    static String hex(byte[] bytes) {
        return HexFormat.of().formatHex(bytes);
    }

    static void observe(CoapClient client) {
        client.observe(new CoapHandler() {
            boolean isFirst = true;

            public void onLoad(CoapResponse response) {
                String head = isFirst ? "response " + response.getCode() : response.isSuccess() ? "note" : "end";
                System.out.println(head + " " + hex(response.getPayload()));
                isFirst = false;
            }

            public void onError() {
                System.out.println("end");
            }
        });
    }

    static CompletableFuture<String> post(CoapClient client, String payload) {
        CompletableFuture<String> code = new CompletableFuture<>();
        client.post(new CoapHandler() {
            public void onLoad(CoapResponse response) {
                code.complete(response.getCode().toString());
            }

            public void onError() {
                code.complete("none");
            }
        }, payload, 50);
        // Californium cancels a payload in blocks, without a word, when another begins for its path.
        return code.completeOnTimeout("none", 10, TimeUnit.SECONDS);
    }

    public static void main(String[] arguments) throws Exception {
        CoapConfig.register();
        UdpConfig.register();
        DtlsConfig.register();
        Configuration configuration = Configuration.createStandardWithoutFile();
        Configuration.setStandard(configuration);
        CoapEndpoint.Builder builder = new CoapEndpoint.Builder().setConfiguration(configuration);
        DTLSConnector secure = null;
        if (System.getenv("KEY") != null) {
            secure = new DTLSConnector(DtlsConnectorConfig.builder(configuration)
                .setAdvancedPskStore(new AdvancedSinglePskStore(System.getenv("IDENTITY"), System.getenv("KEY").getBytes()))
                .build());
            builder.setConnector(secure);
        }
        CoapEndpoint endpoint = builder.build();
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = lines.readLine()) != null;) {
            String[] words = line.split(" ", 3);
            CoapClient client = new CoapClient(System.getenv("BASE") + "/" + words[1]).setEndpoint(endpoint);
            if (words[0].equals("observe")) {
                observe(client);
            } else if (words[0].equals("race")) {
                String[] both = words[2].split("\t");
                CompletableFuture<String> first = post(client, both[0]);
                String second = post(client, both[1]).get();
                System.out.println("response " + first.get() + "," + second);
            } else {
                if (words[0].equals("resume")) {
                    secure.forceResumeAllSessions();
                }
                Request request = words[0].equals("get") ? Request.newGet() : Request.newPost().setPayload(words[2]);
                CoapResponse response = client.advanced(request);
                System.out.println("response " + response.getCode() + " " + hex(response.getPayload()));
            }
        }
        System.exit(0);
    }
}
