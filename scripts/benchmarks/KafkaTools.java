// Runs Kafka's own perf tools again and again in one JVM, so that no measurement pays for compiling the client.
// Each line of input is a command with tabs between its words. The line "done" ends its output.
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidMetadataException;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.tools.ConsumerPerformance;
import org.apache.kafka.tools.ProducerPerformance;

public class KafkaTools {
    // Kafka makes a topic before its brokers lead the partitions, and a producer would back off.
    static void awaitLeader(Admin admin, TopicPartition partition) throws Exception {
        for (int tries = 1; ; ++tries) {
            try {
                admin.listOffsets(Map.of(partition, OffsetSpec.latest())).all().get();
                return;
            } catch (ExecutionException problem) {
                if (tries == 300 || !(problem.getCause() instanceof InvalidMetadataException)) {
                    throw problem;
                }
                Thread.sleep(100);
            }
        }
    }

    // PROPERTIES TOPIC PARTITIONS [KEY VALUE]...
    static void create(String[] words) throws Exception {
        var settings = new HashMap<String, String>();
        for (int i = 3; i < words.length; i += 2) {
            settings.put(words[i], words[i + 1]);
        }
        var topic = new NewTopic(words[1], Optional.of(Integer.valueOf(words[2])), Optional.empty());
        try (Admin admin = Admin.create(Utils.loadProps(words[0]))) {
            admin.createTopics(List.of(topic.configs(settings))).all().get();
            for (int i = 0; i < topic.numPartitions(); ++i) {
                awaitLeader(admin, new TopicPartition(topic.name(), i));
            }
        }
    }

    public static void main(String[] unused) throws Exception {
        var input = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = input.readLine()) != null; System.out.println("done")) {
            String[] words = line.split("\t");
            String[] rest = Arrays.copyOfRange(words, 1, words.length);
            switch (words[0]) {
                case "create" -> create(rest);
                case "produce" -> ProducerPerformance.main(rest);
                case "consume" -> ConsumerPerformance.main(rest);
                default -> throw new IllegalArgumentException(line);
            }
        }
    }
}
