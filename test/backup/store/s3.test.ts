import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { openBackupStore } from '../../../src/backup/store/index.js'
import { parseBucketUrl } from '../../../src/backup/store/s3-address.js'
import { loadCredentials } from '../../../src/backup/store/s3-credentials.js'
import { element, textOf } from '../../../src/backup/store/s3-xml.js'
import { InvalidArgumentError } from '../../../src/errors.js'

describe('the URL of a bucket', () => {
  it.each([
    ['s3://bucket', {}, 'https://bucket.s3.us-east-1.amazonaws.com'],
    ['s3://my.bucket/a', { AWS_REGION: 'eu-west-1' }, 'https://s3.eu-west-1.amazonaws.com/my.bucket'],
    ['s3://bucket?region=cn-north-1', { AWS_REGION: 'eu-west-1' }, 'https://bucket.s3.cn-north-1.amazonaws.com.cn'],
    ['s3://bucket/a', { AWS_ENDPOINT_URL: 'http://127.0.0.1:9000/' }, 'http://127.0.0.1:9000/bucket'],
    ['s3://bucket?endpoint=https://s3.example.com&path-style=false', { AWS_ENDPOINT_URL: 'http://127.0.0.1' }, 'https://bucket.s3.example.com']
  ])('%s with %j leads to %s', (to, env, url) => { expect(parseBucketUrl(to, env).url).toBe(url) })

  it('is shown without its settings', () => {
    expect(openBackupStore('s3://bucket//a/b/?endpoint=http://127.0.0.1:9000', { env: {} }).location).toBe('s3://bucket/a/b')
  })

  it.each([
    's3://key:SECRET@bucket/a', 's3://key:a/SECRET@bucket', 's3://bucket?secret=SECRET', 's3://bucket?endpoint=http://key:SECRET@127.0.0.1',
    's3://bucket?endpoint=SECRET', 's3://bucket/../SECRET', 's3://bucket?region=a.SECRET/', 's3:/bucket', ' s3://bucket', 'gs://key:SECRET@bucket',
    's3://bucket?endpoint=http://127.0.0.1&path-style=false', 's3://bucket?timeout=0', '', 's3:bucket/SECRET', 's3//bucket', '"s3://bucket"',
    's3:https://127.0.0.1/bucket', 'arn:aws:s3:::bucket', 's3://bucket/a&endpoint=http://127.0.0.1', 's3://bucket/a\r'
  ])('"%s" is refused, and not quoted', to => {
    expect(() => openBackupStore(to, { env: {} })).toThrow(InvalidArgumentError)
    expect(() => openBackupStore(to, { env: {} })).not.toThrow(/SECRET(?!_ACCESS)/)
  })
})

it('credentials come from the variables, or from a profile of the shared file', async () => {
  const home = await mkdtemp(join(tmpdir(), 'raftmesh-home-'))
  onTestFinished(async () => { await rm(home, { recursive: true }) })
  const file = join(home, 'credentials')
  await writeFile(file, '[default]\r\naws_access_key_id=a\r\naws_secret_access_key = b/+= # old\r\n; note\r\n[ops]\r\n' +
    'aws_access_key_id = c\r\naws_secret_access_key = d\r\naws_session_token = e==\r\n')
  const inFile = { AWS_SHARED_CREDENTIALS_FILE: file }
  const both = { ...inFile, AWS_ACCESS_KEY_ID: 'x', AWS_SECRET_ACCESS_KEY: 'y\n', AWS_SESSION_TOKEN: 'z' }
  const ops = { accessKeyId: 'c', secretAccessKey: 'd', sessionToken: 'e==' }
  expect((await loadCredentials(both, undefined)).keys).toEqual({ accessKeyId: 'x', secretAccessKey: 'y', sessionToken: 'z' })
  expect((await loadCredentials(both, 'ops')).keys).toEqual(ops)
  expect((await loadCredentials({ ...inFile, AWS_PROFILE: 'ops' }, undefined)).keys).toEqual(ops)
  expect((await loadCredentials(inFile, undefined)).keys).toEqual({ accessKeyId: 'a', secretAccessKey: 'b/+=' })
  await expect(loadCredentials(inFile, 'other')).rejects.toThrow(/the profile "other" of .* has no AWS_ACCESS_KEY_ID/)
  await expect(loadCredentials({ ...inFile, AWS_ACCESS_KEY_ID: 'x' }, undefined)).rejects.toThrow(/environment has no AWS_SECRET_ACCESS_KEY/)
  await expect(loadCredentials({ HOME: home }, undefined)).rejects.toThrow(/No credentials for S3: cannot read .*\.aws/)
})

it.each([
  ['quotation marks', '[ops]\naws_access_key_id = "a"\naws_secret_access_key = \'b\'\n'],
  ['a comment', '# für uns\n[ops]\naws_access_key_id = a\naws_secret_access_key = b\n'],
  ['the heading of a config file', '[profile ops]\naws_access_key_id = a\naws_secret_access_key = b\n'],
  ['colons', '[ops]\naws_access_key_id: a\naws_secret_access_key: b\n']
])('a credentials file may have %s', async (_what, text) => {
  const home = await mkdtemp(join(tmpdir(), 'raftmesh-home-'))
  onTestFinished(async () => { await rm(home, { recursive: true }) })
  const file = join(home, 'credentials')
  const load = async (content: Buffer): ReturnType<typeof loadCredentials> => {
    await writeFile(file, content)
    return await loadCredentials({ AWS_SHARED_CREDENTIALS_FILE: file }, 'ops')
  }
  for (const content of [Buffer.from(text), Buffer.from(`\ufeff${text}`, 'utf16le')]) {
    expect((await load(content)).keys).toEqual({ accessKeyId: 'a', secretAccessKey: 'b' })
  }
  await expect(load(Buffer.from(`# f\xfcr\n${text}`, 'latin1'))).rejects.toThrow('Line 1 is not UTF-8')
})

it('XML text survives its entities', () => {
  expect(textOf(element('Key', '<a>&amp;'), 'Key')).toBe('<a>&amp;')
  expect(textOf('<KeyCount>1</KeyCount><Key>&quot;&#x27;&amp;lt;</Key>', 'Key')).toBe('"\'&lt;')
})
