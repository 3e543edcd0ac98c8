import { checkDuration } from '../../base/arguments.js'
import { FORMS, parseSwitch } from '../../base/values.js'
import { InvalidArgumentError } from '../../errors.js'

export type Variables = Readonly<Record<string, string | undefined>>

/** A bucket, and how to reach it. */
export interface BucketAddress {
  readonly bucket: string
  /** Empty, or ends with "/". */
  readonly prefix: string
  /** URL of the bucket, without a slash at its end. */
  readonly url: string
  readonly region: string
  /** Profile in the file of the credentials. If it is given, the variables with keys are ignored. */
  readonly profile: string | undefined
  /** A request fails after this many ms without progress. */
  readonly timeoutMs: number
}

const SETTINGS = ['endpoint', 'region', 'path-style', 'profile', 'timeout']
const TIMEOUT_MS = 30_000

/** Returns the first variable that is set and not empty. */
export const firstSet = (env: Variables, ...names: string[]): string | undefined => names.map(name => env[name]).find(Boolean)

/**
 * Reads `s3://bucket/prefix?setting=value`. Its errors never quote the URL, because somebody may have put a secret into it.
 *
 * @throws InvalidArgumentError
 */
export function parseBucketUrl (to: string, env: Variables): BucketAddress {
  const [, bucket, path = '', query = ''] = /^s3:\/\/([A-Za-z0-9][\w.-]{1,254})(?:\/([^?]*))?(?:\?(.*))?$/.exec(to) ?? []
  if (bucket === undefined) {
    throw new InvalidArgumentError('The URL of a bucket must have the form s3://bucket/prefix. ' +
      'Credentials belong in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and a server in ?endpoint=URL')
  }
  const folders = path.split('/').filter(folder => folder !== '')
  if (folders.some(folder => folder === '.' || folder === '..')) throw invalid('prefix', 'free of the folders "." and ".."')
  if (/\p{Cc}|\s$/u.test(path)) throw invalid('prefix', 'free of control characters, and of spaces at its end')
  // Without its endpoint, the backup would be sent to AWS.
  if (SETTINGS.some(name => path.includes(`&${name}=`))) throw invalid('first setting', 'after a "?", and not after a "&"')
  const settings = new URLSearchParams(query)
  if ([...settings.keys()].some(name => !SETTINGS.includes(name))) {
    throw new InvalidArgumentError(`The URL of the bucket ${bucket} has an unknown setting: use only ${SETTINGS.join(', ')}`)
  }
  const setting = (name: string): string | undefined => settings.getAll(name).findLast(Boolean)
  const region = setting('region') ?? firstSet(env, 'AWS_REGION', 'AWS_DEFAULT_REGION') ?? 'us-east-1'
  if (!/^[\w-]{1,64}$/.test(region)) throw invalid('region', 'a name such as eu-central-1')
  const own = setting('endpoint') ?? firstSet(env, 'AWS_ENDPOINT_URL_S3', 'AWS_ENDPOINT_URL')
  const endpoint = parseEndpoint(own ?? `https://s3.${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`)
  // A certificate of AWS covers only a bucket's name without dots.
  const isPathStyle = parseSwitch(setting('path-style') ?? String(own !== undefined || !/^[a-z0-9-]+$/.test(bucket)))
  if (isPathStyle === undefined) throw invalid('path-style', FORMS.switch)
  const base = endpoint.pathname.replace(/\/+$/, '')
  const url = isPathStyle ? `${endpoint.origin}${base}/${bucket}` : `${endpoint.protocol}//${bucket}.${endpoint.host}${base}`
  if (!URL.canParse(url)) throw invalid('path-style', 'true if its endpoint is an IP address')
  const timeoutMs = checkDuration(setting('timeout'), TIMEOUT_MS, 'The timeout of a bucket', { min: 1, max: 3_600_000 })
  return { bucket, prefix: folders.map(folder => `${folder}/`).join(''), url, region, profile: setting('profile'), timeoutMs }
}

function parseEndpoint (text: string): URL {
  const url = URL.canParse(text) ? new URL(text) : undefined
  if (url !== undefined && /^https?:$/.test(url.protocol) && url.username + url.password + url.search + url.hash === '') return url
  throw invalid('endpoint', 'a URL such as https://s3.example.com:9000, without credentials')
}

const invalid = (what: string, form: string): InvalidArgumentError => new InvalidArgumentError(`The ${what} of a bucket must be ${form}`)
