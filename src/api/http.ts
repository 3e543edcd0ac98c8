import type { Size } from '../base/values.js'

/** Limits on what HTTP clients can make the gateway do. */
export interface GatewayLimits {
  /** Maximum size of a request's body, in bytes. Default 8 MiB. */
  body?: Size | undefined
  /** Maximum number of requests at the same time, without event streams. Default 1,000. */
  requests?: number | undefined
  /** Maximum number of open event streams, such as watches. Default 4,000, and in `serveHttp` at most a third of the file descriptors. */
  streams?: number | undefined
  /** Maximum number of failed logins per minute from one address. Default 20. */
  failedLogins?: number | undefined
  /**
   * Maximum number of requests at the same time from all access tokens of one namespace. Default: half of what the others leave of
   * `requests`, if the gateway serves several namespaces or a pool.
   */
  namespaceRequests?: number | undefined
  /** Maximum number of open event streams of all access tokens of one namespace. Default: a share of `streams`, as for requests. */
  namespaceStreams?: number | undefined
  /** Maximum bytes in all request bodies of one namespace's access tokens. Default: a share of 32 times `body`, as for requests. */
  namespaceBytes?: Size | undefined
  /** Maximum number of requests per second from all access tokens of one namespace. Default: no limit. */
  namespaceRate?: number | undefined
}

/** Options of `gateway`. */
export interface GatewayOptions {
  /**
   * Secret of at least 32 characters. Whoever has it may do everything. Requests send it as a bearer token, and browsers on the login page.
   * `false` lets programs and browsers on this machine in without one, and so everybody behind a proxy on it. Without the option, the
   * gateway serves only its probes and access tokens. The value `undefined` is refused.
   */
  secret?: string | false | undefined
  /** Namespaces to serve. Default: all that the node has joined, except those with an `encryptionKey`. */
  namespaces?: readonly string[] | undefined
  /**
   * Pools to serve, with all their namespaces. Default: none if `namespaces` is given. Otherwise all that the node has opened, except those
   * with an `encryptionKey`.
   */
  pools?: readonly string[] | undefined
  /**
   * Also offer changes of members, leadership, access tokens and pools, and the deletion of namespaces. Default: true with a `secret`.
   */
  admin?: boolean | undefined
  /**
   * Addresses of reverse proxies that speak TLS with the clients, such as `10.0.0.7` or `10.0.0.0/24`. Requests from other machines must
   * come through one of them, or over TLS. Their `X-Forwarded-*` headers are believed.
   */
  proxies?: readonly string[] | undefined
  /** Serve the dashboard at `/`. Default true. */
  dashboard?: boolean | undefined
  limits?: GatewayLimits | undefined
}

/** Options of `serveHttp`. */
export interface HttpServerOptions extends GatewayOptions {
  /** Address to listen on. Default 127.0.0.1, which only this machine can reach. */
  host?: string | undefined
  /** Port to listen on. Default 0: any free one. */
  port?: number | undefined
  /** Certificate and private key in PEM format, to serve HTTPS. */
  tls?: { readonly cert: string | Uint8Array, readonly key: string | Uint8Array } | undefined
  /**
   * Paths of those two files, in place of `tls`. New connections get a renewed certificate within a few seconds. If the new files cannot be
   * used, the server keeps the old certificate, and warns with `RAFTMESH_CERTIFICATE`.
   */
  tlsFiles?: { readonly cert: string, readonly key: string } | undefined
  /**
   * Serve only `/metrics`, for all namespaces and pools of the node. Such a server gives no access to data, so `secret` and TLS are
   * optional on any address. Without a secret, everybody who reaches it sees the names of namespaces, pools, queues, locks and cron jobs.
   * Do not reuse the secret of the HTTP API. The other options of a gateway are refused. Default false.
   */
  metricsOnly?: boolean | undefined
}

/** A running HTTP server of a node. */
export interface HttpServer extends AsyncDisposable {
  /** For example `http://127.0.0.1:8080`. */
  readonly url: string
  /** Ends all requests and event streams, and stops listening. */
  close: () => Promise<void>
}
