import type { Target } from './driver.js'

/** Timeouts in ms. They are the same for all systems. */
export interface Timeouts { readonly heartbeat: number, readonly election: number }

/** A system under test. Each of its members runs in its own process. */
export interface System extends AsyncDisposable {
  readonly name: 'raftmesh' | 'etcd' | 'hashicorp-raft' | 'nats'
  readonly version: string
  /** How a member makes the entries of its log durable before it acknowledges them. */
  readonly sync: string
  /** Returns the running processes. */
  processes: () => Array<{ name: string, pid: number }>
  leaderName: () => Promise<string>
  /** Returns where the load process must send its requests now. */
  target: () => Promise<Target>
  /** Kills the leader with SIGKILL. Returns the wall time of the kill in ms. */
  killLeader: () => Promise<number>
  /** Restarts a killed member, and waits until all members have caught up. */
  heal: () => Promise<void>
}
