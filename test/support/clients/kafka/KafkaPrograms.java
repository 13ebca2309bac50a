import java.io.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.stream.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.*;

/** The programs of the tests with Kafka. Both end when their stdin is closed, so they cannot survive a killed test. */
public class KafkaPrograms {
  /** Runs a broker. The argument is its server.properties. */
  public static class Broker {
    public static void main(String[] arguments) {
      Thread watcher = new Thread(Broker::haltAtEndOfInput);
      watcher.setDaemon(true);
      watcher.start();
      kafka.Kafka.main(arguments);
    }

    static void haltAtEndOfInput() {
      try {
        System.in.readAllBytes();
      } catch (IOException error) {
        error.printStackTrace();
      }
      Runtime.getRuntime().halt(1);
    }
  }

  /**
   * Answers each line of stdin with "ok" and a list of words, or with "error" and a message. The argument is the list
   * of brokers. Each command has new connections, and so neither old metadata nor an old producer id.
   */
  public static class Client {
    static final int TIMEOUT_MS = 30_000;
    static final Properties settings = new Properties();

    public static void main(String[] arguments) throws IOException {
      settings.put("bootstrap.servers", arguments[0]);
      settings.put("default.api.timeout.ms", TIMEOUT_MS);
      settings.put("request.timeout.ms", TIMEOUT_MS / 2);
      settings.put("enable.metrics.push", false);
      BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        try {
          System.out.println("ok " + String.join(" ", run(line.split(" "))));
        } catch (Exception error) {
          System.out.println("error " + error.toString().replace('\n', ' '));
        }
      }
      Runtime.getRuntime().halt(0);
    }

    static List<String> run(String[] words) throws Exception {
      if (words[0].equals("send")) return send(words[1], Integer.parseInt(words[2]), Long.parseLong(words[3]));
      if (words[0].equals("read")) return read(words[1]);
      try (Admin admin = Admin.create(settings)) {
        return switch (words[0]) {
          case "describe" -> describe(admin, words[1]);
          case "setting" -> List.of(readSetting(admin, words[1], words[2]));
          case "committed" -> readCommitted(admin, words[1]);
          default -> {
            change(admin, words).get();
            yield List.of();
          }
        };
      }
    }

    static Future<?> change(Admin admin, String[] words) {
      String topic = words[1];
      return switch (words[0]) {
        case "create" -> admin.createTopics(List.of(newTopic(topic, words[2], words[3]))).all();
        case "delete" -> admin.deleteTopics(List.of(topic)).all();
        case "grow" -> {
          NewPartitions added = NewPartitions.increaseTo(Integer.parseInt(words[2]), List.of(parseIds(words[3])));
          yield admin.createPartitions(Map.of(topic, added)).all();
        }
        case "move" -> {
          var target = Optional.of(new NewPartitionReassignment(parseIds(words[3])));
          yield admin.alterPartitionReassignments(Map.of(partitionOf(topic, words[2]), target)).all();
        }
        case "configure" -> {
          var operation = new AlterConfigOp(new ConfigEntry(words[2], words[3]), AlterConfigOp.OpType.SET);
          yield admin.incrementalAlterConfigs(Map.of(resourceOf(topic), List.of(operation))).all();
        }
        case "unset" -> {
          var operation = new AlterConfigOp(new ConfigEntry(words[2], ""), AlterConfigOp.OpType.DELETE);
          yield admin.incrementalAlterConfigs(Map.of(resourceOf(topic), List.of(operation))).all();
        }
        case "default" -> {
          var operation = new AlterConfigOp(new ConfigEntry(words[1], words[2]), AlterConfigOp.OpType.SET);
          var allBrokers = new ConfigResource(ConfigResource.Type.BROKER, "");
          yield admin.incrementalAlterConfigs(Map.of(allBrokers, List.of(operation))).all();
        }
        case "commit" -> {
          var offset = new OffsetAndMetadata(Long.parseLong(words[2]));
          yield admin.alterConsumerGroupOffsets(topic, Map.of(partitionOf(topic, "0"), offset)).all();
        }
        default -> throw new IllegalArgumentException(words[0]);
      };
    }

    static NewTopic newTopic(String topic, String assignment, String retentionMs) {
      Map<Integer, List<Integer>> replicas = new HashMap<>();
      for (String ids : assignment.split(";")) replicas.put(replicas.size(), parseIds(ids));
      return new NewTopic(topic, replicas).configs(Map.of("retention.ms", retentionMs));
    }

    /** Returns LEADER/REPLICAS/IN-SYNC for each partition. */
    static List<String> describe(Admin admin, String topic) throws Exception {
      List<String> partitions = new ArrayList<>();
      TopicDescription description = admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic);
      for (TopicPartitionInfo info : description.partitions()) {
        int leader = info.leader() == null ? -1 : info.leader().id();
        partitions.add(leader + "/" + formatIds(info.replicas()) + "/" + formatIds(info.isr()));
      }
      return partitions;
    }

    static String readSetting(Admin admin, String topic, String key) throws Exception {
      return admin.describeConfigs(List.of(resourceOf(topic))).all().get().get(resourceOf(topic)).get(key).value();
    }

    static List<String> readCommitted(Admin admin, String group) throws Exception {
      var offsets = admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get();
      return offsets.values().stream().map(offset -> String.valueOf(offset.offset())).toList();
    }

    /**
     * Sends one message to each partition in each round, and returns the acknowledged ones. All producers thus use the
     * same sequence numbers, so a broker drops the messages of one that has the id of an earlier one.
     */
    static List<String> send(String topic, int rounds, long timestamp) {
      Properties producerSettings = new Properties();
      producerSettings.putAll(settings);
      producerSettings.putAll(Map.of("acks", "all", "max.block.ms", TIMEOUT_MS, "delivery.timeout.ms", TIMEOUT_MS));
      List<String> acknowledged = Collections.synchronizedList(new ArrayList<>());
      try (var producer = new KafkaProducer<>(producerSettings, new StringSerializer(), new StringSerializer())) {
        int partitions = producer.partitionsFor(topic).size();
        for (int round = 0; round < rounds; round++) {
          for (int partition = 0; partition < partitions; partition++) {
            String value = topic + "-" + partition + ":" + UUID.randomUUID();
            producer.send(new ProducerRecord<>(topic, partition, timestamp, value, value), (metadata, error) -> {
              if (error == null) acknowledged.add(value);
            });
          }
          producer.flush();
        }
      }
      return acknowledged;
    }

    /** Returns all messages of a topic. */
    static List<String> read(String topic) throws TimeoutException {
      Properties consumerSettings = new Properties();
      consumerSettings.putAll(settings);
      consumerSettings.putAll(Map.of("auto.offset.reset", "earliest", "fetch.max.wait.ms", 50));
      List<String> values = new ArrayList<>();
      try (var consumer = new KafkaConsumer<>(consumerSettings, new StringDeserializer(), new StringDeserializer())) {
        int count = consumer.partitionsFor(topic).size();
        var partitions = IntStream.range(0, count).mapToObj(index -> new TopicPartition(topic, index)).toList();
        consumer.assign(partitions);
        Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
        long deadline = System.currentTimeMillis() + TIMEOUT_MS;
        while (partitions.stream().anyMatch(partition -> consumer.position(partition) < ends.get(partition))) {
          if (System.currentTimeMillis() > deadline) throw new TimeoutException("Cannot read all of " + topic);
          consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
        }
      }
      return values;
    }

    static TopicPartition partitionOf(String topic, String partition) {
      return new TopicPartition(topic, Integer.parseInt(partition));
    }

    static ConfigResource resourceOf(String topic) {
      return new ConfigResource(ConfigResource.Type.TOPIC, topic);
    }

    static List<Integer> parseIds(String ids) {
      return Arrays.stream(ids.split(",")).map(Integer::valueOf).toList();
    }

    static String formatIds(List<Node> nodes) {
      return nodes.stream().map(node -> String.valueOf(node.id())).collect(Collectors.joining(","));
    }
  }
}
