package dev.millrace.engine.net;

import dev.millrace.engine.net.transport.Transport;
import dev.millrace.engine.net.transport.TransportChoice;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.UnknownHostException;

/** Creates a server's sockets. Injected so that a simulation can replace them. Thread-safe. */
public interface Network {
  Network SYSTEM =
      new Network() {
        @Override
        public Transport openTransport(TransportChoice choice, int loops) throws IOException {
          return Transport.open(choice, loops);
        }

        @Override
        public Socket newSocket() {
          return new Socket();
        }

        @Override
        public ServerSocket listen(BindName address, int port) throws IOException {
          return address.listen(port).socket();
        }

        @Override
        public InetAddress resolve(String name) throws UnknownHostException {
          return InetAddress.getByName(name);
        }

        @Override
        public long spareDescriptors() {
          return Descriptors.spare();
        }
      };

  /** Opens the transport for client connections, with one driver per event loop. */
  Transport openTransport(TransportChoice choice, int loops) throws IOException;

  /** Returns an unconnected socket for a link to another server. */
  Socket newSocket();

  /** Opens a blocking listener for a plugin's own protocol. */
  ServerSocket listen(BindName address, int port) throws IOException;

  /** Looks up a host name, which may block. */
  InetAddress resolve(String name) throws UnknownHostException;

  /** How many more sockets and files the process may open. */
  long spareDescriptors();
}
