// Reads the stream "lines" with Spark Structured Streaming, and writes `got PARTITION OFFSET VALUE` for each record.
// Its arguments are the brokers, the folder of the checkpoint, and options of the source as NAME=VALUE.
import org.apache.spark.api.java.function.VoidFunction2;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.Trigger;

public class Query {
    public static void main(String[] arguments) throws Exception {
        var spark = SparkSession.builder().master("local[1]").config("spark.ui.enabled", false)
                .config("spark.driver.host", "127.0.0.1").config("spark.log.level", "WARN")
                .config("spark.local.dir", arguments[1] + "-scratch").getOrCreate();
        var source = spark.readStream().format("kafka").option("kafka.bootstrap.servers", arguments[0])
                .option("subscribe", "lines").option("startingOffsets", "earliest");
        for (int at = 2; at < arguments.length; at++) {
            source.option(arguments[at].split("=")[0], arguments[at].split("=")[1]);
        }
        VoidFunction2<Dataset<Row>, Long> print = (batch, number) -> batch.collectAsList()
                .forEach(row -> System.out.println("got " + row.mkString(" ")));
        try {
            source.load().selectExpr("partition", "offset", "string(value)").writeStream().foreachBatch(print)
                    .option("checkpointLocation", arguments[1]).trigger(Trigger.ProcessingTime(500)).start()
                    .awaitTermination();
        } finally {
            spark.stop();
        }
    }
}
