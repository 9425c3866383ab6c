// Kafka's own client as a relay of kafka_clients.py, which describes the arguments and the lines.
import java.io.FileReader;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.Scanner;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class Relay {
    public static void main(String[] arguments) throws Exception {
        var settings = new Properties();
        settings.load(new FileReader(System.getenv("PROPERTIES")));
        if (arguments[0].equals("consume")) {
            consume(settings, arguments[1]);
        } else {
            produce(settings, arguments[1], arguments[2]);
        }
    }

    static void consume(Properties settings, String stream) {
        settings.put("group.id", stream);
        settings.put("auto.offset.reset", "earliest");
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(stream));
        while (true) {
            for (var record : consumer.poll(Duration.ofSeconds(1))) {
                System.out.println("got " + record.partition() + " " + record.offset() + " " + record.value());
            }
        }
    }

    static void produce(Properties settings, String stream, String mode) {
        if (!mode.equals("default")) {
            settings.put(mode.equals("transactional") ? "transactional.id" : "compression.type", mode);
        }
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            if (mode.equals("transactional")) {
                producer.initTransactions();
            }
            for (var words = new Scanner(System.in); words.hasNext();) {
                var record = new ProducerRecord<>(stream, words.next(), words.next());
                producer.send(record, (place, error) -> System.out.println(error != null
                        ? "failed " + record.value() + " " + error
                        : "acked " + place.partition() + " " + place.offset() + " " + record.value()));
            }
        }
    }
}
