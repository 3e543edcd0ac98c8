import { CLI, directory, run } from '../../gateway/gateway-processes.js'

export async function cli (...args: string[]): Promise<{ code?: number, stdout: string, stderr: string }> {
  return await run(process.execPath, [CLI, ...args], { cwd: directory }).catch((error: unknown) => error as never)
}

export async function json<T> (...args: string[]): Promise<T> {
  const { stdout, stderr } = await cli(...args, '--json')
  if (stdout === '') throw new Error(stderr)
  return JSON.parse(stdout) as T
}
