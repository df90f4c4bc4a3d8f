// What the node takes of memory and of its disk.
import type { VNode } from "preact";
import { Bar, Card, Figures, Sign } from "./parts";
import type { Disk, Memory } from "./state";
import { bytes } from "./words";

/** As docs/metrics.md has it. */
const FREE_SHARE_MIN = 0.1;

export function MemoryUse({ memory }: { memory: Memory }): VNode {
  const { used_bytes: used, limit_bytes: limit } = memory;
  return (
    <Card title="Memory">
      <div>
        <p>
          <b class="large">{bytes(used)}</b> reserved,{" "}
          {limit > 0 ? `of ${bytes(limit)} allowed` : "with no limit"}
        </p>
        {limit > 0 && <Bar share={used / limit} tone="neutral" />}
      </div>
      <Figures
        values={{
          Keys: bytes(memory.keydir_bytes),
          "Value cache": bytes(memory.value_cache_bytes),
          "Tree, indexes": bytes(used - memory.keydir_bytes - memory.value_cache_bytes),
          Resident: bytes(memory.resident_bytes),
        }}
      />
    </Card>
  );
}

function Space({ free, size }: { free: number; size: number }): VNode {
  const scarce = free < FREE_SHARE_MIN * size;
  return (
    <div>
      <p class="spread">
        <span>
          <b class="large">{bytes(size - free)}</b> of {bytes(size)} used on the file system
        </span>
        {scarce && (
          <span>
            <Sign tone="warning" /> Nearly full
          </span>
        )}
      </p>
      <Bar share={1 - free / size} tone={scarce ? "warning" : "neutral"} />
    </div>
  );
}

export function DiskUse({ disk }: { disk: Disk }): VNode {
  const { free_bytes: free, size_bytes: size } = disk;
  return (
    <Card title="Disk">
      {free !== null && size !== null && <Space free={free} size={size} />}
      <Figures
        values={{
          Log: bytes(disk.log_bytes),
          Reclaimable: bytes(disk.dead_bytes),
          Indexes: bytes(disk.index_bytes),
          Free: bytes(free),
        }}
      />
    </Card>
  );
}
