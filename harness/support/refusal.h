#pragma once

// Refusal and Attempt are defined in the lowest folder of the harness, which needs them too.
#include "harness/support/text/refusal.h"
