package journal

import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Tag
import org.junit.jupiter.api.Test

@Tag("full")
class MainTest {
    @Test
    fun checkedExceptionsHaveTheEffectsThatTheManualNames() {
        val lines = mutableListOf<String>()
        throwEverywhere(lines::add)
        assertThat(lines)
            .containsExactly(
                "after a completion has thrown: ab",
                "the read fails: java.io.IOException: thrown by a query",
                "the others continue: abc",
                "the follower has stopped at ab: java.io.IOException: thrown by apply",
            )
    }
}
