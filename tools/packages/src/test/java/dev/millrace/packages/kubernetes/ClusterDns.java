package dev.millrace.packages.kubernetes;

import io.fabric8.kubernetes.api.model.Service;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.xbill.DNS.ARecord;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/**
 * A fake CoreDNS. It serves A records for Services, and for the pods of headless Services. Answers
 * are cached, including NXDOMAIN, so pods see stale records as in a real cluster. Owned by: its own
 * thread.
 */
final class ClusterDns {
  static final String ADDRESS = "10.96.0.10";
  static final int TTL_SECONDS = 5;

  private final ApiObjects objects;
  private final Map<String, Answer> cache = new HashMap<>();

  private record Answer(List<String> addresses, Instant expiry) {}

  ClusterDns(ApiObjects objects) {
    this.objects = objects;
  }

  void serve() throws IOException {
    try (DatagramSocket socket = new DatagramSocket(53, InetAddress.ofLiteral(ADDRESS))) {
      while (true) {
        DatagramPacket packet = new DatagramPacket(new byte[4096], 4096);
        socket.receive(packet);
        packet.setData(
            reply(new Message(Arrays.copyOf(packet.getData(), packet.getLength()))).toWire());
        socket.send(packet);
      }
    }
  }

  private Message reply(Message query) {
    var question = query.getQuestion();
    Message reply = new Message(query.getHeader().getID());
    List.of(Flags.QR, Flags.AA, Flags.RD, Flags.RA)
        .forEach(flag -> reply.getHeader().setFlag(flag));
    reply.addRecord(question, Section.QUESTION);
    cache.values().removeIf(answer -> Instant.now().isAfter(answer.expiry));
    List<String> addresses =
        cache.computeIfAbsent(question.getName().canonicalize().toString(), this::resolve)
            .addresses;
    if (addresses.isEmpty()) {
      reply.getHeader().setRcode(Rcode.NXDOMAIN);
    } else if (question.getType() == Type.A) {
      for (String address : addresses) {
        reply.addRecord(
            new ARecord(question.getName(), DClass.IN, TTL_SECONDS, InetAddress.ofLiteral(address)),
            Section.ANSWER);
      }
    }
    return reply;
  }

  private Answer resolve(String name) {
    List<String> addresses = new ArrayList<>();
    for (Service service : objects.all(Service.class)) {
      String own =
          "%s.%s.svc.cluster.local."
              .formatted(service.getMetadata().getName(), service.getMetadata().getNamespace());
      if (service.getSpec().getClusterIP().equals("None")) {
        objects.slices(service).stream()
            .flatMap(slice -> ApiObjects.readyEndpoints(slice).stream())
            .filter(endpoint -> name.equals(own) || name.equals(endpoint.getHostname() + "." + own))
            .forEach(endpoint -> addresses.addAll(endpoint.getAddresses()));
      } else if (name.equals(own)) {
        addresses.add(service.getSpec().getClusterIP());
      }
    }
    return new Answer(addresses, Instant.now().plusSeconds(TTL_SECONDS));
  }
}
