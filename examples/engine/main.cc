// causalcheck fuzz 'exec:ENGINE_BUG=torn-tail ./example_engine' --faults power-loss
#include "adapters/folder/folder_store.h"
#include "bitcask.h"

int main() { causalcheck::serve_folder_store(&make_bitcask); }
