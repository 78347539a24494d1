package journal

import io.raftkv.raft.Bytes
import io.raftkv.raft.EntryInfo
import io.raftkv.raft.SmallStateMachine
import java.io.IOException

/** A text to which commands append. */
class Journal : SmallStateMachine {
    @Volatile
    var text = ""
        private set

    /** Lets [apply] throw on this replica only. */
    @Volatile var isBroken = false

    override fun apply(entry: EntryInfo, command: Bytes): String {
        if (isBroken) throw IOException("thrown by apply")
        text += command.toUtf8()
        return text
    }

    override fun save() = text.encodeToByteArray()

    override fun restore(state: ByteArray) {
        text = state.decodeToString()
    }
}
