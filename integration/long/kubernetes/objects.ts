/** The fields of Kubernetes objects that the tests read. The API server fills in the defaults. */

export interface Metadata {
  readonly name: string
  readonly uid: string
  readonly labels: Readonly<Record<string, string>>
  readonly generation: number
  readonly deletionTimestamp?: string
  readonly deletionGracePeriodSeconds?: number
}

export interface Handler {
  readonly exec?: { readonly command: readonly string[] }
  readonly httpGet?: { readonly path: string, readonly port: string | number }
}

export interface Probe extends Handler {
  readonly periodSeconds: number
  readonly timeoutSeconds: number
  readonly failureThreshold: number
}

export interface Variable {
  readonly name: string
  readonly value?: string
  readonly valueFrom?: { readonly fieldRef?: { readonly fieldPath: string }, readonly secretKeyRef?: { readonly name: string, readonly key: string } }
}

export interface Container {
  readonly name: string
  readonly image: string
  readonly command?: readonly string[]
  readonly env?: readonly Variable[]
  readonly ports?: ReadonlyArray<{ readonly name: string, readonly containerPort: number }>
  readonly volumeMounts: ReadonlyArray<{ readonly name: string, readonly mountPath: string }>
  readonly securityContext?: { readonly allowPrivilegeEscalation?: boolean, readonly capabilities?: { readonly drop?: readonly string[] } }
  readonly startupProbe: Probe
  readonly livenessProbe: Probe
  readonly readinessProbe: Probe
  readonly lifecycle?: { readonly preStop: Handler }
}

export interface Volume {
  readonly name: string
  readonly persistentVolumeClaim?: { readonly claimName: string }
  readonly secret?: { readonly secretName: string }
}

export interface PodSecurityContext {
  readonly runAsUser?: number
  readonly runAsGroup?: number
  readonly fsGroup?: number
  readonly fsGroupChangePolicy?: string
}

export interface Pod {
  readonly metadata: Metadata
  readonly spec: {
    readonly initContainers?: readonly Container[]
    readonly containers: readonly Container[]
    readonly volumes: readonly Volume[]
    readonly securityContext: PodSecurityContext
  }
}

export interface StatefulSet {
  readonly metadata: Metadata
  readonly spec: { readonly replicas: number }
  readonly status: { readonly observedGeneration?: number, readonly readyReplicas?: number, readonly updateRevision?: string }
}

export interface EndpointSlice {
  readonly metadata: Metadata
  readonly ports: ReadonlyArray<{ readonly port: number }> | null
  readonly endpoints: ReadonlyArray<{ readonly addresses: readonly string[], readonly hostname?: string, readonly conditions: { readonly ready: boolean } }> | null
}
