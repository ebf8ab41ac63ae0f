zone_class dc1 dc1
kubectl create namespace press
kubectl wait serviceaccount default -n press --for=create --timeout=2m
